// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.load;

import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.BlockingClientCall;
import io.varve.client.NewTopic;
import io.varve.client.PartitionDescription;
import io.varve.client.TopicDescription;
import io.varve.client.VarveClient;
import io.varve.proto.Uuids;
import io.varve.proto.v1.Acks;
import io.varve.proto.v1.BatchResult;
import io.varve.proto.v1.DescribeTransactionsRequest;
import io.varve.proto.v1.EndTransactionRequest;
import io.varve.proto.v1.InitTransactionsRequest;
import io.varve.proto.v1.InitTransactionsResponse;
import io.varve.proto.v1.Isolation;
import io.varve.proto.v1.ProduceRequest;
import io.varve.proto.v1.ProduceResponse;
import io.varve.proto.v1.ProduceServiceGrpc;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.RecordServiceGrpc;
import io.varve.proto.v1.TransactionDescription;
import io.varve.proto.v1.TransactionServiceGrpc;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import io.varve.tools.Latencies;
import io.varve.tools.Program;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Commits one transaction for each of many transactional ids, as Flink does for its checkpoints, and measures the nodes:
 * {@code TransactionIds IDS ADDRESS PID ADDRESS PID ADDRESS PID}. All transactions write to one partition. It uses the gRPC API directly, because a
 * producer per id would cost more than the nodes do.
 */
final class TransactionIds {
    private static final String TOPIC = "ids";
    /** Each thread has a stream and a call. A node serves 64 of them at a time on one connection. */
    private static final int THREADS = 48;

    private static final int FETCHES = 200;
    /** These ids cover all 16 shards. */
    private static final int SAMPLED_IDS = 100;

    private final List<ManagedChannel> channels = new ArrayList<>();
    private final Nodes nodes;
    private final ByteString topicId;
    private final PartitionDescription partition;

    private TransactionIds(String[] args) {
        for (int i = 1; i < args.length; i += 2) {
            channels.add(Grpc.newChannelBuilder(args[i], InsecureChannelCredentials.create())
                    .build());
        }
        nodes = Nodes.of(IntStream.rangeClosed(1, channels.size()).mapToObj(id -> args[2 * id]));
        try (VarveClient client = VarveClient.builder().bootstrap(args[1]).build()) {
            client.admin().createTopic(NewTopic.of(TOPIC, 1, 3)).join();
            TopicDescription topic = client.admin().describeTopic(TOPIC).join();
            topicId = Uuids.toBytes(Uuids.fromText(topic.topicId()));
            partition = topic.partitions().get(0);
        }
    }

    public static void main(String[] args) {
        Program.run(() -> new TransactionIds(args).run(Integer.parseInt(args[0])));
    }

    private void run(int ids) throws Exception {
        System.out.printf(Locale.ROOT, "%,d transactional ids%n", ids);
        int leader = partition.leader() - 1;
        retry(() -> init(leader, "first")); // This creates the coordinator's topic.
        nodes.printHeaps("before");
        long began = System.nanoTime();
        commitAll(ids, leader);
        Nodes.print("new ids with one transaction each", ids / ((System.nanoTime() - began) / 1e9), "per second");
        nodes.printHeaps("after");
        fetch(leader, ids);

        Nodes survivors = nodes.kill(leader + 1);
        began = System.nanoTime();
        channels.remove(leader).shutdownNow();
        retry(() -> read(0, 0));
        Nodes.print("after kill -9 of the leader: a committed read", (System.nanoTime() - began) / 1e6, "ms");
        retry(this::describeSample);
        Nodes.print("after kill -9 of the leader: every shard answers", (System.nanoTime() - began) / 1e6, "ms");
        survivors.printHeaps("on the two survivors");
    }

    private Object describeSample() {
        var request = DescribeTransactionsRequest.newBuilder()
                .addAllTransactionalIds(IntStream.range(0, SAMPLED_IDS)
                        .mapToObj(TransactionIds::id)
                        .toList());
        var response = TransactionServiceGrpc.newBlockingStub(channels.get(0)).describeTransactions(request.build());
        for (TransactionDescription described : response.getTransactionsList()) {
            if (described.hasError()) {
                throw Status.UNAVAILABLE
                        .withDescription(described.getError().getMessage())
                        .asRuntimeException();
            }
        }
        return response;
    }

    private static String id(int number) {
        return "orders-sink-" + number % 8 + "-" + number / 8;
    }

    private void commitAll(int ids, int leader) throws Exception {
        AtomicInteger next = new AtomicInteger();
        Callable<Void> worker = () -> {
            var stream =
                    ProduceServiceGrpc.newBlockingV2Stub(channels.get(leader)).produce();
            long batches = 0;
            for (int number = next.getAndIncrement(); number < ids; number = next.getAndIncrement()) {
                commit(stream, ++batches, id(number));
                if (number % 10_000 == 9_999) {
                    System.err.printf(Locale.ROOT, "  %,d of %,d ids%n", number + 1, ids);
                }
            }
            stream.halfClose();
            return null;
        };
        ExecutorService threads = Executors.newFixedThreadPool(THREADS);
        for (Future<Void> result : threads.invokeAll(Collections.nCopies(THREADS, worker))) {
            result.get();
        }
    }

    private InitTransactionsResponse init(int node, String id) {
        return TransactionServiceGrpc.newBlockingStub(channels.get(node))
                .initTransactions(InitTransactionsRequest.newBuilder()
                        .setTransactionalId(id)
                        .setTimeoutMs(60_000)
                        .build());
    }

    private void commit(BlockingClientCall<ProduceRequest, ProduceResponse> stream, long batchNumber, String id)
            throws Exception {
        InitTransactionsResponse producer = retry(() -> init((int) (batchNumber % channels.size()), id));
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, 256, 256);
        builder.tryAppend(System.currentTimeMillis(), null, new byte[100], List.of());
        ByteBuffer batch = builder.build();
        BatchHeader.setProducer(batch, 0, producer.getProducerId(), (short) producer.getProducerEpoch(), 0, true);
        ProduceRequest request = ProduceRequest.newBuilder()
                .setNumber(batchNumber)
                .setTopicId(topicId)
                .setLeaderEpoch(partition.leaderEpoch())
                .setAcks(Acks.ACKS_ALL)
                .setTransactionalId(id)
                .setBatch(ByteString.copyFrom(batch))
                .build();
        stream.write(request);
        BatchResult result = Objects.requireNonNull(stream.read()).getResults(0);
        if (result.hasError()) {
            throw new IllegalStateException(result.getError().getMessage());
        }
        TransactionServiceGrpc.newBlockingStub(channels.get(producer.getCoordinatorId() - 1))
                .endTransaction(EndTransactionRequest.newBuilder()
                        .setTransactionalId(id)
                        .setProducerId(producer.getProducerId())
                        .setProducerEpoch(producer.getProducerEpoch())
                        .setCommit(true)
                        .build());
    }

    private void fetch(int leader, int ids) {
        Random random = new Random(1);
        Latencies latencies = new Latencies();
        for (int i = -FETCHES; i < FETCHES; i++) {
            long began = System.nanoTime();
            read(leader, random.nextInt(ids));
            if (i >= 0) { // The first half warms up.
                latencies.addSince(began);
            }
        }
        Nodes.print("committed read of 500 records, median", latencies.millisAt(0.5), "ms");
        Nodes.print("committed read of 500 records, p99", latencies.millisAt(0.99), "ms");
    }

    private Object read(int node, long offset) {
        return RecordServiceGrpc.newBlockingStub(channels.get(node))
                .read(ReadRequest.newBuilder()
                        .setTopic(TOPIC)
                        .setOffset(offset)
                        .setMaxRecords(500)
                        .setIsolation(Isolation.ISOLATION_READ_COMMITTED)
                        .build());
    }

    private static <T> T retry(Supplier<T> call) throws InterruptedException {
        long began = System.nanoTime();
        while (true) {
            try {
                return call.get();
            } catch (StatusRuntimeException e) {
                if (System.nanoTime() - began > TimeUnit.MINUTES.toNanos(1)) {
                    throw e;
                }
                Thread.sleep(10);
            }
        }
    }
}
