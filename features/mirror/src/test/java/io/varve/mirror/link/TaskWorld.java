// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.checkpoint.GroupOffsets;
import io.varve.broker.checkpoint.NamedPartition;
import io.varve.broker.checkpoint.OffsetCopy;
import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.state.ClusterState;
import io.varve.group.GroupSettings;
import io.varve.loop.Loop;
import io.varve.metadata.Controller;
import io.varve.metadata.NewTopicSpec;
import io.varve.metadata.command.CommandBody.TopicToCreate;
import io.varve.metadata.command.MirrorCommand;
import io.varve.metadata.controller.TopicRequests;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.LinkSpec;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicMode.Pause;
import io.varve.metadata.image.TopicMode.PauseReason;
import io.varve.mirror.api.Source;
import io.varve.mirror.status.LinkHealth;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.MirrorFinding;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The task of the link {@code old} on node 1, in virtual time, with the real metadata machine. Nothing is copied unless a test says so. */
final class TaskWorld implements Loop, TaskPort {
    static final String LINK = "old";
    static final NamedPartition IN = new NamedPartition("in", 0);
    static final NamedPartition OUT = new NamedPartition("out", 0);
    static final long START_MILLIS = 1_700_000_000_000L;

    private record Event(long millis, long order, Runnable action) {}

    final TestImage image = new TestImage().nodes(1, 2);
    final StubSource source = new StubSource();
    final Map<NamedPartition, Long> ends = new TreeMap<>();
    /** The first offset of an open transaction. */
    final Map<NamedPartition, Long> open = new TreeMap<>();

    final Map<NamedPartition, Long> retained = new TreeMap<>();
    final Set<String> caughtUp = new TreeSet<>();
    final Map<String, SortedMap<NamedPartition, Long>> offsets = new TreeMap<>();
    final Map<String, SortedMap<String, String>> queueConfigs = new TreeMap<>();
    final Set<String> withMembers = new TreeSet<>();

    /** Why a group cannot be read as a consumer group. It then has no offsets as a queue either. */
    final Map<String, String> unreadable = new TreeMap<>();

    final List<MirrorCommand> commands = new ArrayList<>();
    final List<OffsetCopy> commits = new ArrayList<>();
    Consumer<MirrorCommand> beforeCommand = command -> {};
    ClusterState state = new ClusterState(() -> "", () -> 0, TestBroker.BACKUP_KEY);

    /** The metadata of a task that has lost contact with its cluster. */
    @Nullable
    MetadataImage frozen;

    MirrorCore core;

    private final PriorityQueue<Event> events =
            new PriorityQueue<>(Comparator.comparingLong(Event::millis).thenComparingLong(Event::order));
    private final Controller controller;
    private long nowMillis = START_MILLIS;
    private long next;

    TaskWorld(LinkSpec spec) {
        image.coordinate(GroupSettings.TOPIC);
        controller =
                new Controller(command -> CompletableFuture.completedFuture(image.apply(command)), image, this::newId);
        apply(new MirrorCommand.SetLink(LINK, MirrorCommand.NEW_LINK, "A".repeat(22), spec));
        core = new MirrorCore(LINK, 1, TaskSettings.of(4 << 20), this, source, this);
    }

    /** Returns a world in which {@code in} and {@code out} are copied up to offset 100, and the group {@code app} has offset 60 in {@code in}. */
    static TaskWorld following() {
        TaskWorld world = new TaskWorld(LinkSpec.of("*"));
        world.source.create("in", 100);
        world.source.create("out", 100);
        world.source.commit("app", IN, 60);
        world.copy();
        world.run(5);
        assertThat(world.offset("app", IN)).isEqualTo(60);
        return world;
    }

    /** Copies everything that the source has. */
    void copy() {
        ends.putAll(source.ends);
        caughtUp.addAll(source.ids.keySet());
    }

    void run(int seconds) {
        for (int tick = 0; tick < 10 * seconds; tick++) {
            core.tick();
            while (!events.isEmpty() && events.peek().millis() <= nowMillis) {
                events.remove().action().run();
            }
            nowMillis += 100;
        }
    }

    void apply(MirrorCommand command) {
        assertThat(controller.mirror(command).join().rejection()).isEmpty();
    }

    void alter(boolean adopt, boolean cluster, boolean prune) {
        LinkSpec old = link().spec();
        apply(new MirrorCommand.SetLink(
                LINK,
                link().version(),
                link().sourceClusterId(),
                new LinkSpec(List.of(), old.topics(), old.groups(), old.configs(), 0, adopt, cluster, prune)));
    }

    void restart() {
        core.close();
        core = new MirrorCore(LINK, 1, TaskSettings.of(4 << 20), this, source, this);
    }

    List<String> leftovers() {
        return core.describe().getLeftoversList().stream()
                .map(MirrorFinding::getMessage)
                .toList();
    }

    List<String> problems() {
        return LinkHealth.assess(core.describe()).getProblemsList().stream()
                .map(ClusterProblem::getReason)
                .toList();
    }

    void createLocal(String topic, int partitions) {
        assertThat(controller
                        .createTopics(List.of(NewTopicSpec.of(topic, partitions, 1, Map.of())), false)
                        .join()
                        .get(0)
                        .error())
                .isEmpty();
    }

    void deleteLocal(String topic) {
        assertThat(controller.deleteTopics(List.of(topic)).join().get(0).error())
                .isEmpty();
    }

    void pause(String topic) {
        apply(new MirrorCommand.PauseMirrorTopics(
                LINK, List.of(topic(topic).id()), new Pause(PauseReason.OPERATOR, "an operator paused it")));
    }

    TopicImage topic(String name) {
        return image().topic(name).orElseThrow();
    }

    MirrorLink link() {
        return image().link(LINK).orElseThrow();
    }

    long offset(String group, NamedPartition partition) {
        return offsets.getOrDefault(group, new TreeMap<>()).getOrDefault(partition, GroupOffsets.NONE);
    }

    List<String> skipped() {
        return core.describe().getSkippedList().stream()
                .map(MirrorFinding::getMessage)
                .toList();
    }

    private UUID newId() {
        return new UUID(5, ++next);
    }

    @Override
    public MetadataImage image() {
        return frozen == null ? image.get() : frozen;
    }

    @Override
    public CompletableFuture<CommandResult> submit(MirrorCommand command) {
        commands.add(command);
        beforeCommand.accept(command);
        return controller.mirror(command);
    }

    @Override
    public TopicToCreate newTopic(String name, int partitions, SortedMap<String, String> configs) {
        return TopicRequests.create(List.of(NewTopicSpec.of(name, partitions, 1, configs)), this::newId, 1)
                .topics()
                .get(0);
    }

    @Override
    public CompletableFuture<List<Long>> offsets(List<NamedPartition> partitions, Source.OffsetKind kind) {
        return each(
                partitions,
                one -> image().topic(one.topic())
                                .flatMap(topic -> topic.partition(one.partition()))
                                .isEmpty()
                        ? UNKNOWN
                        : switch (kind) {
                            case LOG_START, LOCAL_START -> 0L;
                            case HIGH_WATERMARK -> ends.getOrDefault(one, 0L);
                            case LAST_STABLE -> open.getOrDefault(one, ends.getOrDefault(one, 0L));
                        });
    }

    @Override
    public CompletableFuture<List<Long>> retainedFrom(List<NamedPartition> partitions) {
        return each(partitions, one -> retained.getOrDefault(one, 0L));
    }

    @Override
    public CompletableFuture<Map<UUID, Long>> caughtUpMillis() {
        return CompletableFuture.completedFuture(caughtUp.stream()
                .flatMap(name -> image().topic(name).stream())
                .collect(Collectors.toMap(TopicImage::id, topic -> nowMillis)));
    }

    @Override
    public CompletableFuture<List<GroupOffsets>> readGroups(List<String> groups) {
        return each(groups, group -> read(group, false));
    }

    @Override
    public CompletableFuture<List<GroupOffsets>> readQueues(List<String> queues) {
        return each(queues, queue -> read(queue, true));
    }

    private GroupOffsets read(String group, boolean isQueue) {
        if (unreadable.containsKey(group)) {
            return GroupOffsets.unreadable(group, isQueue, isQueue ? "" : unreadable.get(group));
        }
        SortedMap<NamedPartition, GroupOffsets.Offset> found = new TreeMap<>();
        offsets.getOrDefault(group, new TreeMap<>())
                .forEach((partition, offset) -> found.put(partition, new GroupOffsets.Offset(offset, "")));
        return new GroupOffsets(
                group,
                isQueue,
                withMembers.contains(group),
                found,
                new TreeMap<>(queueConfigs.getOrDefault(group, new TreeMap<>())),
                "");
    }

    @Override
    public CompletableFuture<List<String>> commitGroups(List<OffsetCopy> copies) {
        return each(copies, copy -> {
            if (copy.changes().stream()
                    .anyMatch(change -> change.expected() != offset(copy.group(), change.partition()))) {
                return "its offset has changed";
            }
            commits.add(copy);
            copy.changes()
                    .forEach(change -> offsets.computeIfAbsent(copy.group(), name -> new TreeMap<>())
                            .put(change.partition(), change.offset()));
            return "";
        });
    }

    @Override
    public CompletableFuture<List<String>> commitQueues(List<OffsetCopy> copies) {
        copies.forEach(copy -> queueConfigs
                .computeIfAbsent(copy.group(), name -> new TreeMap<>())
                .putAll(copy.configs()));
        return commitGroups(copies);
    }

    private static <I, R> CompletableFuture<List<R>> each(List<I> items, Function<I, R> result) {
        return CompletableFuture.completedFuture(items.stream().map(result).toList());
    }

    @Override
    public void post(Runnable event) {
        schedule(0, event);
    }

    @Override
    public boolean offer(Runnable event) {
        post(event);
        return true;
    }

    @Override
    public void schedule(long delayNanos, Runnable event) {
        events.add(new Event(nowMillis + delayNanos / 1_000_000, ++next, event));
    }

    @Override
    public long nowNanos() {
        return (nowMillis - START_MILLIS) * 1_000_000;
    }

    @Override
    public long nowMillis() {
        return nowMillis;
    }

    @Override
    public void assertCurrent() {}

    @Override
    public void close() {}

    @Override
    public ClusterState state() {
        return state;
    }

    @Override
    public CompletableFuture<SortedMap<String, Boolean>> listGroups() {
        SortedMap<String, Boolean> all = new TreeMap<>();
        offsets.keySet().forEach(name -> all.put(name, queueConfigs.containsKey(name)));
        return CompletableFuture.completedFuture(all);
    }

    @Override
    public CompletableFuture<String> deleteGroup(String name, boolean isQueue) {
        offsets.remove(name);
        return CompletableFuture.completedFuture("");
    }
}
