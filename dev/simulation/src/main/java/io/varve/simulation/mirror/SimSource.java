// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.mirror;

import io.varve.loop.Loop;
import io.varve.mirror.api.Answer;
import io.varve.mirror.api.Fetch;
import io.varve.mirror.api.Fetched;
import io.varve.mirror.api.GroupOffset;
import io.varve.mirror.api.Source;
import io.varve.mirror.api.SourceConfigs;
import io.varve.mirror.api.SourceFailure.Reason;
import io.varve.mirror.api.SourceGroup;
import io.varve.mirror.api.SourceMetadata;
import io.varve.mirror.api.SourcePartition;
import io.varve.queue.state.QueueProgress;
import io.varve.simulation.engine.NodeProcess;
import io.varve.simulation.engine.SimRandom;
import io.varve.simulation.mirror.SourceCluster.Group;
import io.varve.simulation.mirror.SourceCluster.Place;
import io.varve.simulation.mirror.SourceCluster.Topic;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * One process's client of the model source. A request and its response each take time, the source answers from its state in between, and either can
 * be lost. The model has no queues.
 */
public final class SimSource implements Source {
    public static final String CLUSTER_ID = "model";

    private static final long MILLI = 1_000_000L;

    private final SourceCluster source;
    private final NodeProcess process;
    private final Loop loop;
    private final SimRandom random;
    private final long latencyNanos;
    private final long[] connections = new long[SourceCluster.BROKERS.size() * LANES];
    private final boolean[] inFlight = new boolean[connections.length];
    private int unreleased;

    public SimSource(SourceCluster source, NodeProcess process, Loop loop, SimRandom random) {
        this.source = source;
        this.process = process;
        this.loop = loop;
        this.random = random;
        this.latencyNanos = random.logUniform(MILLI, 60 * MILLI);
    }

    /** Returns the number of fetch responses that the link still holds (X25). */
    public int unreleased() {
        return unreleased;
    }

    // ---- the network

    private void travel(Runnable arrival) {
        boolean isSlow = random.chance(source.lossRate());
        if (process.alive()) {
            process.afterVirtual(
                    isSlow ? random.logUniform(MILLI, 4_000 * MILLI) : latencyNanos, "source", null, arrival);
        }
    }

    /** @param handler runs on the broker, and passes its response on when it has one */
    private <T> CompletableFuture<Answer<T>> call(int broker, Consumer<Consumer<Answer<T>>> handler) {
        CompletableFuture<Answer<T>> future = new CompletableFuture<>();
        Consumer<Answer<T>> deliver = answer -> travel(() -> loop.post(() -> future.complete(answer)));
        travel(() -> {
            if (!source.isReachable(broker)) {
                deliver.accept(Answer.failed(Reason.UNREACHABLE, "broker " + broker + " is down"));
            } else {
                handler.accept(answer -> deliver.accept(
                        random.chance(source.lossRate())
                                ? Answer.failed(Reason.DISCONNECTED, "the response was lost")
                                : answer));
            }
        });
        return future;
    }

    private <T> CompletableFuture<Answer<T>> ask(int broker, Supplier<Answer<T>> handler) {
        return call(broker, respond -> respond.accept(handler.get()));
    }

    private int anyBroker() {
        return SourceCluster.BROKERS.stream()
                .filter(source::isReachable)
                .findFirst()
                .orElse(0);
    }

    /** Sends one request to each broker that has some of the keys, so the answers are from different moments. */
    private <K, V> CompletableFuture<Map<K, Answer<V>>> askEach(
            Collection<K> keys, ToIntFunction<K> brokerOf, Function<K, Answer<V>> handler) {
        Map<K, Answer<V>> answers = new LinkedHashMap<>();
        Map<Integer, List<K>> byBroker = new TreeMap<>();
        for (K key : keys) {
            answers.put(key, Answer.failed(Reason.NOT_LEADER, "there is no leader"));
            byBroker.computeIfAbsent(brokerOf.applyAsInt(key), broker -> new ArrayList<>())
                    .add(key);
        }
        List<CompletableFuture<?>> calls = new ArrayList<>();
        byBroker.forEach((broker, some) ->
                calls.add(ask(broker, () -> Answer.of(some.stream().map(handler).toList()))
                        .thenAccept(response -> {
                            for (int i = 0; i < some.size(); i++) {
                                answers.put(
                                        some.get(i),
                                        response.isOk() ? response.value().get(i) : Answer.failed(response.failure()));
                            }
                        })));
        return CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new))
                .thenApply(none -> answers);
    }

    private static int coordinator(String group) {
        return SourceCluster.BROKERS.get(Math.floorMod(group.hashCode(), SourceCluster.BROKERS.size()));
    }

    // ---- topics

    @Override
    public CompletableFuture<Answer<SourceMetadata>> metadata(@Nullable Collection<String> topics) {
        List<String> wanted = topics == null ? null : List.copyOf(topics);
        return ask(anyBroker(), () -> {
            Map<String, Answer<SourceMetadata.Topic>> found = new TreeMap<>();
            for (String name : wanted == null ? source.topics().keySet() : wanted) {
                found.put(name, topic(name).map(SimSource::describe));
            }
            List<SourceMetadata.Broker> brokers = SourceCluster.BROKERS.stream()
                    .map(id -> new SourceMetadata.Broker(id, "broker-" + id, 9092))
                    .toList();
            return Answer.of(new SourceMetadata(CLUSTER_ID, brokers, found));
        });
    }

    private Answer<Topic> topic(String name) {
        Topic topic = source.topics().get(name);
        return topic == null
                ? Answer.failed(Reason.UNKNOWN_TOPIC, "topic " + name + " does not exist")
                : Answer.of(topic);
    }

    private static SourceMetadata.Topic describe(Topic topic) {
        List<SourcePartition> partitions = new ArrayList<>();
        for (SourceLog log : topic.partitions()) {
            partitions.add(
                    new SourcePartition(topic.name(), topic.id(), partitions.size(), log.leader(), log.leaderEpoch()));
        }
        return new SourceMetadata.Topic(topic.name(), topic.id(), partitions);
    }

    /** As in Kafka, it finds the partition by its name. */
    private Answer<SourceLog> led(SourcePartition partition) {
        SourceLog log = source.log(new Place(partition.topic(), partition.partition()));
        if (log == null) {
            return Answer.failed(Reason.UNKNOWN_TOPIC, partition.name() + " does not exist");
        }
        boolean isCurrent =
                partition.leaderEpoch() == SourcePartition.NONE || partition.leaderEpoch() == log.leaderEpoch();
        return isCurrent && log.leader() == partition.leader()
                ? Answer.of(log)
                : Answer.failed(Reason.NOT_LEADER, partition.name() + " has another leader or epoch");
    }

    @Override
    public CompletableFuture<Answer<Fetched>> fetch(Fetch fetch) {
        int lane = fetch.broker() * LANES + fetch.lane();
        if (inFlight[lane]) {
            throw new IllegalStateException(
                    "X24: a second fetch in flight on lane " + fetch.lane() + " of broker " + fetch.broker());
        }
        inFlight[lane] = true;
        CompletableFuture<Answer<List<Answer<Fetched.Partition>>>> response = call(fetch.broker(), respond -> {
            List<Answer<Fetched.Partition>> now = read(fetch);
            if (fetch.maxWaitMillis() == 0
                    || now.stream()
                            .anyMatch(
                                    one -> !one.isOk() || one.value().records().hasRemaining())) {
                respond.accept(Answer.of(now));
            } else {
                long waitNanos = random.between(fetch.maxWaitMillis() / 4, fetch.maxWaitMillis()) * MILLI;
                process.afterVirtual(
                        waitNanos, "a fetch has waited", null, () -> respond.accept(Answer.of(read(fetch))));
            }
        });
        return response.thenApply(answer -> {
            inFlight[lane] = false;
            connections[lane] += answer.isOk() ? 0 : 1;
            return answer.map(partitions -> new Fetched(partitions, connections[lane], retain()));
        });
    }

    private Runnable retain() {
        unreleased++;
        CompletableFuture<Void> released = new CompletableFuture<>();
        var unused = released.thenRun(() -> unreleased--);
        return () -> released.complete(null);
    }

    private List<Answer<Fetched.Partition>> read(Fetch fetch) {
        List<Answer<Fetched.Partition>> answers = new ArrayList<>();
        int used = 0;
        for (Fetch.Position position : fetch.positions()) {
            int maxBytes = Math.min(position.maxBytes(), fetch.maxBytes() - used);
            boolean isFirst = used == 0;
            Answer<Fetched.Partition> answer = topic(position.partition().topic())
                    .flatMap(topic -> topic.id().equals(position.partition().topicId())
                            ? led(position.partition())
                            : Answer.failed(Reason.UNKNOWN_TOPIC, "the topic id is unknown"))
                    .flatMap(log -> read(log, position.offset(), maxBytes, isFirst));
            used += answer.isOk() ? answer.value().records().remaining() : 0;
            answers.add(answer);
        }
        return answers;
    }

    /** As in Kafka, the limit cuts the last batch off, and only the response's first batch may exceed it. */
    private Answer<Fetched.Partition> read(SourceLog log, long offset, int maxBytes, boolean isFirst) {
        if (offset < log.startOffset() || offset > log.endOffset()) {
            return Answer.failed(Reason.OFFSET_OUT_OF_RANGE, "offset " + offset + " is out of range");
        }
        // A broker may serve nothing although it has records, for example while it reads from remote storage (X9).
        List<Batch> batches = random.nextInt(40) == 0 ? List.of() : log.read(offset, maxBytes);
        ByteBuffer records = ByteBuffer.allocate(
                batches.stream().mapToInt(batch -> batch.bytes().remaining()).sum());
        batches.forEach(batch -> records.put(batch.bytes().duplicate()));
        int limit = Math.max(
                Math.max(0, maxBytes),
                isFirst && !batches.isEmpty() ? batches.get(0).bytes().remaining() : 0);
        records.flip().limit(Math.min(records.capacity(), limit));
        return Answer.of(new Fetched.Partition(
                log.highWatermark(), log.lastStableOffset(), log.startOffset(), records, List.of(), null));
    }

    @Override
    public CompletableFuture<Map<SourcePartition, Answer<Long>>> listOffsets(
            Collection<SourcePartition> partitions, OffsetKind kind) {
        return askEach(
                partitions,
                SourcePartition::leader,
                partition -> led(partition).flatMap(log -> {
                    if (kind == OffsetKind.LOG_START || kind == OffsetKind.LOCAL_START) {
                        return Answer.of(log.startOffset());
                    }
                    return log.isCatchingUp()
                            ? Answer.failed(Reason.UNAVAILABLE, "the new leader's high watermark has not caught up")
                            : Answer.of(
                                    kind == OffsetKind.HIGH_WATERMARK ? log.highWatermark() : log.lastStableOffset());
                }));
    }

    @Override
    public CompletableFuture<Map<String, Answer<SourceConfigs>>> configs(ConfigKind kind, Collection<String> names) {
        return askEach(
                names,
                name -> anyBroker(),
                name -> kind == ConfigKind.TOPIC
                        ? topic(name)
                                .map(topic -> new SourceConfigs(
                                        new TreeMap<>(topic.configs()),
                                        new TreeSet<>(topic.configs().keySet())))
                        : Answer.of(new SourceConfigs(Map.of(), Set.of())));
    }

    // ---- groups

    @Override
    public CompletableFuture<Answer<List<SourceGroup>>> groups() {
        return ask(
                anyBroker(),
                () -> SourceCluster.BROKERS.stream().allMatch(source::isReachable)
                        ? Answer.of(source.groups().keySet().stream()
                                .map(name -> new SourceGroup(name, SourceGroup.Type.CONSUMER))
                                .toList())
                        : Answer.failed(Reason.UNREACHABLE, "a broker is down"));
    }

    @Override
    public CompletableFuture<Map<String, Answer<Integer>>> members(Collection<String> groups) {
        return askEach(groups, SimSource::coordinator, name -> {
            Group group = source.groups().get(name);
            return Answer.of(group != null && group.hasMembers() ? 1 : 0);
        });
    }

    @Override
    public CompletableFuture<Map<String, Answer<List<GroupOffset>>>> committedOffsets(
            Collection<String> groups, boolean requireStable) {
        return askEach(groups, SimSource::coordinator, name -> {
            Group group = source.groups().getOrDefault(name, new Group());
            return requireStable && group.hasPendingOffsets()
                    ? Answer.failed(Reason.UNSTABLE_OFFSETS, "group " + name + " has offsets in an open transaction")
                    : Answer.of(group.offsets().entrySet().stream()
                            .map(one -> new GroupOffset(
                                    one.getKey().topic(),
                                    one.getKey().partition(),
                                    one.getValue().offset(),
                                    one.getValue().metadata(),
                                    QueueProgress.NONE))
                            .toList());
        });
    }

    @Override
    public CompletableFuture<Answer<List<String>>> configuredGroups() {
        return ask(anyBroker(), () -> Answer.of(List.of()));
    }

    @Override
    public CompletableFuture<Map<String, Answer<List<GroupOffset>>>> shareStartOffsets(Collection<String> groups) {
        return askEach(groups, SimSource::coordinator, name -> Answer.of(List.of()));
    }
}
