// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.link;

import com.google.protobuf.ByteString;
import io.varve.broker.checkpoint.NamedPartition;
import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.security.Caller;
import io.varve.broker.state.ClusterState;
import io.varve.broker.state.StateExports;
import io.varve.metadata.image.MetadataImage;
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
import io.varve.proto.state.v1.StatePage;
import io.varve.queue.state.QueueProgress;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A source without records, whose state a test sets. It answers at once. */
final class StubSource implements Source {
    final SortedMap<String, UUID> ids = new TreeMap<>();
    final SortedMap<NamedPartition, Long> ends = new TreeMap<>();
    /** The chosen configs of topics and queues. */
    final Map<String, Map<String, String>> configs = new TreeMap<>();

    final SortedMap<String, SortedMap<NamedPartition, Long>> offsets = new TreeMap<>();
    final Set<String> queues = new TreeSet<>();
    Supplier<QueueProgress> progress = () -> QueueProgress.NONE;
    final Set<String> unlisted = new TreeSet<>();
    final Set<String> unstable = new TreeSet<>();
    /** Topics and groups that the link may not see. */
    final Set<String> denied = new TreeSet<>();

    final Map<String, Integer> members = new TreeMap<>();
    boolean exportsState = true;
    final ClusterState state = new ClusterState(() -> new UUID(0, 0).toString(), () -> 0, TestBroker.BACKUP_KEY);

    boolean isDown;
    Runnable beforeOffsets = () -> {};
    private long nextId;

    void create(String topic, long... endOffsets) {
        delete(topic);
        ids.put(topic, new UUID(9, ++nextId));
        IntStream.range(0, endOffsets.length).forEach(i -> ends.put(new NamedPartition(topic, i), endOffsets[i]));
    }

    void delete(String topic) {
        ids.remove(topic);
        ends.keySet().removeIf(partition -> partition.topic().equals(topic));
    }

    void commit(String group, NamedPartition partition, long offset) {
        offsets.computeIfAbsent(group, name -> new TreeMap<>()).put(partition, offset);
    }

    private <T> Answer<T> answer(Supplier<Answer<T>> value) {
        return isDown ? Answer.failed(Reason.UNREACHABLE, "connection refused") : value.get();
    }

    private <T> CompletableFuture<Answer<T>> one(Supplier<T> value) {
        return CompletableFuture.completedFuture(answer(() -> Answer.of(value.get())));
    }

    private <K, T> CompletableFuture<Map<K, Answer<T>>> each(Collection<K> keys, Function<K, Answer<T>> value) {
        Map<K, Answer<T>> all = new LinkedHashMap<>();
        keys.forEach(key -> all.put(key, answer(() -> value.apply(key))));
        return CompletableFuture.completedFuture(all);
    }

    @Override
    public CompletableFuture<Answer<SourceMetadata>> metadata(@Nullable Collection<String> topics) {
        Map<String, Answer<SourceMetadata.Topic>> found = new TreeMap<>();
        for (String name : topics == null ? ids.keySet() : topics) {
            UUID id = ids.get(name);
            List<SourcePartition> partitions = ends.keySet().stream()
                    .filter(one -> one.topic().equals(name))
                    .map(one -> new SourcePartition(name, id, one.partition(), 1, 0))
                    .toList();
            if (!denied.contains(name)) {
                found.put(
                        name,
                        id == null
                                ? Answer.failed(Reason.UNKNOWN_TOPIC, "no such topic")
                                : Answer.of(new SourceMetadata.Topic(name, id, partitions)));
            } else if (topics != null) {
                found.put(name, Answer.failed(Reason.NOT_AUTHORIZED, "not authorized"));
            }
        }
        return one(() -> new SourceMetadata("source", List.of(), found));
    }

    @Override
    public CompletableFuture<Map<SourcePartition, Answer<Long>>> listOffsets(
            Collection<SourcePartition> partitions, OffsetKind kind) {
        return each(
                partitions, one -> Answer.of(ends.getOrDefault(new NamedPartition(one.topic(), one.partition()), 0L)));
    }

    @Override
    public CompletableFuture<Map<String, Answer<SourceConfigs>>> configs(ConfigKind kind, Collection<String> names) {
        return each(names, name -> {
            Map<String, String> chosen = configs.getOrDefault(name, Map.of());
            return Answer.of(new SourceConfigs(chosen, chosen.keySet()));
        });
    }

    @Override
    public CompletableFuture<Answer<List<SourceGroup>>> groups() {
        return one(() -> offsets.keySet().stream()
                .filter(name -> !unlisted.contains(name))
                .map(name -> new SourceGroup(
                        name, queues.contains(name) ? SourceGroup.Type.SHARE : SourceGroup.Type.CONSUMER))
                .toList());
    }

    @Override
    public CompletableFuture<Answer<List<String>>> configuredGroups() {
        return one(() -> queues.stream().filter(configs::containsKey).toList());
    }

    @Override
    public CompletableFuture<Map<String, Answer<Integer>>> members(Collection<String> groups) {
        return each(groups, group -> Answer.of(members.getOrDefault(group, 0)));
    }

    @Override
    public CompletableFuture<Map<String, Answer<List<GroupOffset>>>> committedOffsets(
            Collection<String> groups, boolean requireStable) {
        beforeOffsets.run();
        return each(
                groups,
                group -> requireStable && unstable.contains(group)
                        ? Answer.failed(Reason.UNSTABLE_OFFSETS, "it has offsets in an open transaction")
                        : offsetsOf(group, false));
    }

    @Override
    public CompletableFuture<Map<String, Answer<List<GroupOffset>>>> shareStartOffsets(Collection<String> groups) {
        return each(groups, group -> offsetsOf(group, true));
    }

    private Answer<List<GroupOffset>> offsetsOf(String group, boolean isQueue) {
        return denied.contains(group)
                ? Answer.failed(Reason.NOT_AUTHORIZED, "not authorized")
                : Answer.of(offsets.getOrDefault(group, new TreeMap<>()).entrySet().stream()
                        .filter(one -> queues.contains(group) == isQueue)
                        .filter(one -> !denied.contains(one.getKey().topic()))
                        .map(one -> new GroupOffset(
                                one.getKey().topic(),
                                one.getKey().partition(),
                                one.getValue(),
                                "",
                                isQueue ? progress.get() : QueueProgress.NONE))
                        .toList());
    }

    @Override
    public CompletableFuture<Answer<Fetched>> fetch(Fetch fetch) {
        throw new AssertionError("the task does not need this");
    }

    @Override
    public CompletableFuture<Answer<StatePage>> state(String kind, ByteString cursor) {
        if (!exportsState) {
            return Source.super.state(kind, cursor);
        }
        MetadataImage image = new TestImage().get();
        return new StateExports(state, () -> false)
                .read(
                        Caller.cluster(),
                        StatePage.newBuilder()
                                .setKind(kind)
                                .setNext(cursor)
                                .build()
                                .toByteArray())
                .handle((page, failure) -> answer(
                        () -> failure == null ? Answer.of(page) : Answer.failed(Reason.UNAVAILABLE, "it is loading")));
    }
}
