// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.load;

import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.varve.proto.v1.OpenPublisherRequest;
import io.varve.proto.v1.PubSubServiceGrpc;
import io.varve.proto.v1.PublishRequest;
import io.varve.tools.Program;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Stores single records from 64 threads, through the JDK's HTTP client and through gRPC's stubs in turns, and prints both rates. Arguments:
 * {@code GRPC_ADDRESS RECORDS_URL SECONDS RUNS}. The topic is {@code single}.
 */
public final class PostLoad {
    private static final int THREADS = 64;
    private static final byte[] VALUE = new byte[130];

    private interface Writer {
        void write(String key) throws Exception;
    }

    private PostLoad() {}

    public static void main(String[] arguments) {
        Program.run(() -> {
            var stub = PubSubServiceGrpc.newBlockingStub(
                    Grpc.newChannelBuilder(arguments[0], InsecureChannelCredentials.create())
                            .build());
            HttpClient http = HttpClient.newBuilder()
                    .version(HttpClient.Version.HTTP_1_1)
                    .executor(Runnable::run)
                    .build();
            long nanos = (long) (Double.parseDouble(arguments[2]) * 1e9);
            for (int run = 0; run <= Integer.parseInt(arguments[3]); run++) {
                long time = run == 0 ? 4 * nanos : nanos;
                double publish = rate(time, () -> publisher(stub));
                double post = rate(time, () -> key -> post(http, arguments[1], key));
                System.out.printf(
                        "run %d: Publish %.0f/s, POST %.0f/s, ratio %.2f%n", run, publish, post, post / publish);
            }
        });
    }

    private static Writer publisher(PubSubServiceGrpc.PubSubServiceBlockingStub stub) {
        var request = PublishRequest.newBuilder()
                .setTopic("single")
                .setToken(stub.openPublisher(OpenPublisherRequest.newBuilder()
                                .setTopic("single")
                                .build())
                        .getToken());
        request.addRecordsBuilder().setValue(ByteString.copyFrom(VALUE));
        return key -> {
            request.getRecordsBuilder(0).setKey(ByteString.copyFromUtf8(key));
            request.setToken(stub.publish(request.build()).getToken());
        };
    }

    private static void post(HttpClient http, String url, String key) throws Exception {
        var request = HttpRequest.newBuilder(URI.create(url + "?key=" + key))
                .POST(HttpRequest.BodyPublishers.ofByteArray(VALUE));
        HttpResponse<String> response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() != 200) {
            throw new IllegalStateException(response.body());
        }
    }

    private static double rate(long nanos, Supplier<Writer> writers) throws InterruptedException {
        AtomicLong written = new AtomicLong();
        long start = System.nanoTime();
        List<Thread> threads = Stream.generate(writers)
                .limit(THREADS)
                .map(writer -> Program.spawn(() -> {
                    while (System.nanoTime() - start < nanos) {
                        writer.write("key-" + written.incrementAndGet());
                    }
                }))
                .toList();
        for (Thread thread : threads) {
            thread.join();
        }
        return written.get() * 1e9 / (System.nanoTime() - start);
    }
}
