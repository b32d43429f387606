// SPDX-License-Identifier: Apache-2.0
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** Writes the numbers from 0 upwards at a steady rate, on its own thread, to the topic {@code input} or to a file. */
final class Inputs {
    /** Input N has the key N modulo this number. */
    static final int KEYS = 30;

    private static final int PAUSE_MILLIS = 25;

    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private volatile boolean stopping;
    private volatile int count;

    private Inputs() {}

    static Inputs toTopic(String servers) {
        Inputs inputs = new Inputs();
        inputs.start(() -> inputs.produce(servers));
        return inputs;
    }

    static Inputs toFile(Path file) {
        Inputs inputs = new Inputs();
        inputs.start(() -> inputs.append(file));
        return inputs;
    }

    /** Returns how many inputs were sent, and throws if one of them failed. */
    int count() {
        if (ended.isCompletedExceptionally()) {
            ended.join();
        }
        return count;
    }

    /** Stops sending, and returns whether all inputs are acknowledged. */
    boolean stop() {
        stopping = true;
        return ended.isDone();
    }

    private interface Loop {
        void run() throws IOException, InterruptedException;
    }

    private void start(Loop loop) {
        Runnable task = () -> {
            try {
                loop.run();
                ended.complete(null);
            } catch (IOException | InterruptedException | RuntimeException e) {
                ended.completeExceptionally(e);
            }
        };
        new Thread(task, "inputs").start();
    }

    private void produce(String servers) throws InterruptedException {
        Map<String, Object> settings = Map.of(
                "bootstrap.servers", servers,
                "delivery.timeout.ms", Integer.MAX_VALUE,
                "max.block.ms", Integer.MAX_VALUE,
                "linger.ms", 50);
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            for (; !stopping; count++) {
                producer.send(new ProducerRecord<>("input", "k" + count % KEYS, "" + count), (stored, error) -> {
                    if (error != null) {
                        ended.completeExceptionally(error);
                    }
                });
                Thread.sleep(PAUSE_MILLIS);
            }
        }
    }

    private void append(Path file) throws IOException, InterruptedException {
        try (Writer lines = Files.newBufferedWriter(file)) {
            for (; !stopping; count++) {
                lines.write(count + "\n");
                lines.flush();
                Thread.sleep(PAUSE_MILLIS);
            }
        }
    }
}
