// SPDX-License-Identifier: Apache-2.0
package io.varve.client.fake;

import static io.varve.client.fake.Replies.reply;

import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.client.fake.FakeCluster.FakeTopic;
import io.varve.proto.v1.ClusterMetadata;
import io.varve.proto.v1.ConsumeServiceGrpc;
import io.varve.proto.v1.InitProducerRequest;
import io.varve.proto.v1.InitProducerResponse;
import io.varve.proto.v1.ListOffsetsRequest;
import io.varve.proto.v1.ListOffsetsResponse;
import io.varve.proto.v1.ProduceServiceGrpc;
import io.varve.proto.v1.QueueServiceGrpc;
import io.varve.proto.v1.RedriveRequest;
import io.varve.proto.v1.RedriveResponse;
import io.varve.transport.BulkMethods;
import io.varve.transport.EventLoops;
import io.varve.transport.ListenerSocket;
import io.varve.transport.ProduceBatch;
import io.varve.transport.ServerFactory;
import io.varve.transport.ServerSettings;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** An in-memory node of a {@link FakeCluster}. All state is guarded by the cluster. */
public final class FakeNode implements AutoCloseable {
    public static final int MAX_BATCH_BYTES = 1 << 20;

    /** A fault to inject for a produced batch. */
    public enum Fault {
        NONE,
        /** Refused with NOT_LEADER_OR_FOLLOWER. */
        NOT_LEADER,
        /** Refused with DISK_FULL. */
        DISK_FULL,
        /** Refused with INVALID_TIMESTAMP, for a record with the timestamp 77. */
        TIMESTAMP_77,
        /** Stored, and the stream is broken before the answer. */
        BREAK_AFTER,
        /** The stream is broken before it is stored. */
        BREAK_BEFORE,
        /** Stored, and never answered. */
        SILENT
    }

    private final EventLoops loops = EventLoops.open("fake-node", 1);
    public final List<String> endedProduces = new CopyOnWriteArrayList<>();
    private final ExecutorService executor = Executors.newCachedThreadPool();
    private final Server server;
    private final int port;
    private final AtomicLong producerIds = new AtomicLong();
    public final FakeCluster cluster;
    public final int id;
    final List<FakeSubscribe> subscribers = new ArrayList<>();
    final List<FakeWatch> watchers = new ArrayList<>();
    final ScheduledExecutorService heartbeats = Executors.newSingleThreadScheduledExecutor();
    volatile boolean frozen;
    volatile int throttleMs;
    private @Nullable ClusterMetadata lagging;
    final List<StreamObserver<?>> produceStreams = new ArrayList<>();
    volatile Function<ProduceBatch, Fault> faults = b -> Fault.NONE;
    private volatile Function<RedriveRequest, RedriveResponse> redrives = r -> RedriveResponse.getDefaultInstance();
    public final FakeMqtt mqtt = new FakeMqtt();
    public final FakeOwner owner = new FakeOwner();
    public final FakeTokenCheck tokens = new FakeTokenCheck();
    public volatile int watchesSeen;
    public volatile int metadataRequests;
    public volatile int producesSeen;
    public volatile int addsSeen;

    /** The past epoch in which the node still answers subscriptions as the leader; 0 for none. */
    public volatile int deposedEpoch;

    /** Starts a single-node cluster, and returns node 1. */
    public static FakeNode start() {
        return start(0);
    }

    public static FakeNode start(int port) {
        return start(FakeCluster.start(0), 1, port);
    }

    static FakeNode start(FakeCluster cluster, int id, int port) {
        try {
            FakeNode node = new FakeNode(cluster, id, port);
            cluster.joined(node);
            return node;
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    private FakeNode(FakeCluster cluster, int id, int wantedPort) throws IOException {
        this.cluster = cluster;
        this.id = id;
        ServerServiceDefinition produce = ServerServiceDefinition.builder(ProduceServiceGrpc.SERVICE_NAME)
                .addMethod(
                        BulkMethods.produce(UnpooledByteBufAllocator.DEFAULT, MAX_BATCH_BYTES),
                        ServerCalls.asyncBidiStreamingCall(answers -> new FakeProduce(this, answers)))
                .addMethod(ProduceServiceGrpc.getInitProducerMethod(), ServerCalls.asyncUnaryCall(this::initProducer))
                .build();
        ServerServiceDefinition consume = ServerServiceDefinition.builder(ConsumeServiceGrpc.SERVICE_NAME)
                .addMethod(
                        BulkMethods.subscribe(UnpooledByteBufAllocator.DEFAULT, MAX_BATCH_BYTES),
                        ServerCalls.asyncBidiStreamingCall(answers -> new FakeSubscribe(this, answers)))
                .addMethod(ConsumeServiceGrpc.getListOffsetsMethod(), ServerCalls.asyncUnaryCall(this::listOffsets))
                .build();
        ServerServiceDefinition work = ServerServiceDefinition.builder(QueueServiceGrpc.SERVICE_NAME)
                .addMethod(
                        BulkMethods.work(UnpooledByteBufAllocator.DEFAULT, MAX_BATCH_BYTES),
                        ServerCalls.asyncBidiStreamingCall(answers -> new FakeWork(this, answers)))
                .addMethod(QueueServiceGrpc.getRedriveMethod(), ServerCalls.asyncUnaryCall(this::redrive))
                .build();
        server = new ServerFactory(loops, ServerSettings.forBatchesUpTo(MAX_BATCH_BYTES), executor)
                .create(
                        ListenerSocket.plain(new InetSocketAddress("localhost", wantedPort)),
                        Stream.of(
                                        ServerInterceptors.intercept(produce, owner),
                                        owner.bindService(),
                                        consume,
                                        work,
                                        new FakeMetadata(this).bindService(),
                                        new FakeGroups(this).bindService(),
                                        cluster.transactions().bindService(),
                                        new FakeOperations(this).bindService(),
                                        new FakeConfigs(this).bindService(),
                                        mqtt.bindService(),
                                        new FakeTopics(this).bindService())
                                .map(service -> ServerInterceptors.intercept(service, tokens))
                                .toList())
                .start();
        this.port = server.getPort();
    }

    public int port() {
        return port;
    }

    public String address() {
        return "localhost:" + port();
    }

    public FakeTopic createTopic(String name, int partitions) {
        return cluster.createTopic(name, partitions);
    }

    public void deleteTopic(String name) {
        cluster.deleteTopic(name);
    }

    public @Nullable FakeTopic topic(String name) {
        return cluster.topic(name);
    }

    public FakeTopic required(String name) {
        return Objects.requireNonNull(topic(name));
    }

    List<FakeTopic> topics() {
        return cluster.topics();
    }

    @Nullable
    FakeTopic topic(UUID topicId) {
        return cluster.topic(topicId);
    }

    /** Keeps accepting connections and calls but stops responding, like a paused process. */
    public void freeze() {
        synchronized (cluster) {
            frozen = true;
        }
    }

    /** Stops updating the node's metadata, which then becomes stale. */
    public void lag() {
        synchronized (cluster) {
            lagging = cluster.metadata();
        }
    }

    public List<String> watchedTopics() {
        synchronized (cluster) {
            return watchers.stream()
                    .flatMap(w -> w.request.getTopicsList().stream())
                    .toList();
        }
    }

    /** Returns the heartbeat interval of each open metadata watch. */
    public List<Integer> watchIntervalsMs() {
        synchronized (cluster) {
            return watchers.stream().map(w -> w.request.getSignOfLifeMs()).toList();
        }
    }

    /** Ends {@link #lag}. */
    public void catchUp() {
        synchronized (cluster) {
            lagging = null;
            metadataChanged();
        }
    }

    /** Returns the node's view of the metadata. */
    ClusterMetadata metadata() {
        synchronized (cluster) {
            return lagging == null ? cluster.metadata() : lagging;
        }
    }

    /** Updates the metadata watches. The caller holds the cluster's lock. */
    void metadataChanged() {
        List.copyOf(watchers).forEach(FakeWatch::send);
    }

    /** Answers new requests again after {@link #freeze}. */
    public void thaw() {
        frozen = false;
    }

    /** Ends the subscriptions to a partition that the node does not lead. The caller holds the cluster's lock. */
    void ledElsewhere(FakeTopic topic, int partition) {
        if (!frozen) {
            List.copyOf(subscribers).forEach(s -> s.ledElsewhere(topic, partition));
        }
    }

    /** Sets the throttle time of the responses that refuse a batch. */
    public void throttle(Duration pause) {
        throttleMs = (int) pause.toMillis();
    }

    /** Sets the function that chooses the fault for each batch. It runs on the event loop. */
    public void onProduce(Function<ProduceBatch, Fault> decision) {
        faults = decision;
    }

    public void onRedrive(Function<RedriveRequest, RedriveResponse> answer) {
        redrives = answer;
    }

    private void redrive(RedriveRequest request, StreamObserver<RedriveResponse> answer) {
        reply(answer, redrives.apply(request));
    }

    /** Fails all Subscribe streams, as a stopping node does. */
    public void breakSubscriptions() {
        synchronized (cluster) {
            List.copyOf(subscribers).forEach(FakeSubscribe::breakOff);
        }
    }

    /** Sends new batches to the subscribers. */
    public void push() {
        synchronized (cluster) {
            List.copyOf(subscribers).forEach(FakeSubscribe::push);
        }
    }

    private void initProducer(InitProducerRequest request, StreamObserver<InitProducerResponse> answer) {
        if (frozen) {
            return;
        }
        reply(
                answer,
                InitProducerResponse.newBuilder()
                        .setProducerId(1_000L * id + producerIds.incrementAndGet())
                        .build());
    }

    private void listOffsets(ListOffsetsRequest request, StreamObserver<ListOffsetsResponse> answer) {
        if (frozen) {
            return;
        }
        ListOffsetsResponse.Builder response = ListOffsetsResponse.newBuilder();
        synchronized (cluster) {
            request.getQueriesList().forEach(q -> response.addResults(FakeMetadata.offset(this, q)));
        }
        reply(answer, response.build());
    }

    @Override
    public void close() {
        server.shutdownNow();
        try {
            server.awaitTermination();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        heartbeats.shutdownNow();
        executor.shutdownNow();
        loops.close();
    }
}
