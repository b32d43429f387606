// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.varve.broker.checkpoint.GroupOffsets;
import io.varve.broker.checkpoint.NamedPartition;
import io.varve.broker.checkpoint.OffsetCopy;
import io.varve.broker.error.BrokerException;
import io.varve.broker.fixture.TestBatch;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.state.BackupKey;
import io.varve.broker.state.ClusterState;
import io.varve.loop.Loop;
import io.varve.metadata.Controller;
import io.varve.metadata.NewTopicSpec;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.image.ClusterConfigCatalog;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.GroupConfigCatalog;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.RemotePrefix;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TieringConfigs;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.MarkerHold;
import io.varve.proto.internal.v1.UploadResult;
import io.varve.proto.internal.v1.UploadTarget;
import io.varve.proto.tiering.v1.Manifest;
import io.varve.proto.tiering.v1.ObjectEntry;
import io.varve.proto.tiering.v1.StoreIdentity;
import io.varve.proto.v1.DescribeRestoresRequest;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ListRemotePrefixesRequest;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.PurgeRemotePrefixRequest;
import io.varve.proto.v1.PurgeRemotePrefixResponse;
import io.varve.proto.v1.RemotePrefixDescription;
import io.varve.proto.v1.RestoreProgress;
import io.varve.proto.v1.RestoreTopicsRequest;
import io.varve.proto.v1.RestoreTopicsResponse;
import io.varve.record.BatchHeader;
import io.varve.replication.AppendResult;
import io.varve.replication.LeaderState;
import io.varve.replication.OffsetAnswer;
import io.varve.replication.WriteMode;
import io.varve.storage.Arrivals;
import io.varve.storage.LogId;
import io.varve.tiering.format.DataObjectWriter;
import io.varve.tiering.format.Formats;
import io.varve.tiering.format.Keys;
import io.varve.tiering.store.MemoryStore;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** One cluster's backups in virtual time, on the real metadata machine. Its leaders and coordinators are maps that a test fills. */
final class BackupWorld implements BackupPort, Loop {
    static final long INTERVAL = 10_000;
    static final long DELAY = 100_000;
    static final int KEPT = 4;
    private static final BackupSettings SETTINGS = new BackupSettings(INTERVAL, DELAY, DELAY, KEPT, 100, 1000, 20_000);
    private static final UUID STORE_ID = new UUID(5, 5);

    private record Event(long dueMillis, long order, Runnable action) {}

    final TestImage image = new TestImage().nodes(1);

    /** Commands are applied when this is complete. */
    CompletableFuture<Void> commits = CompletableFuture.completedFuture(null);

    final Controller controller =
            new Controller(command -> commits.thenApply(ready -> image.apply(command)), image, UUID::randomUUID);
    final MemoryStore store = new MemoryStore(this::nowMillis);

    /** The high watermarks of the partitions of writable topics; the default is 0. */
    final Map<String, Long> ends = new HashMap<>();

    final SortedMap<String, GroupOffsets> groups = new TreeMap<>();

    /** What the loader has appended to the only compacted partition. */
    final List<ByteBuffer> log = new ArrayList<>();

    /** The size of the values in the first batch of each uploaded object. */
    int valueBytes = 10;

    ClusterState state = new ClusterState(() -> "cluster", this::nowMillis, BackupKey.NONE);
    Runnable duringCut = () -> {};
    long holdReceipt;
    long logStart;
    long chargedBytes;
    boolean areCoordinatorsDown;
    Backups backups;

    private final Queue<Event> events =
            new PriorityQueue<>(Comparator.comparingLong(Event::dueMillis).thenComparingLong(Event::order));
    private final Random random;
    private long nowMillis = 1_800_000_000_000L;
    private long posted;

    BackupWorld(long seed) {
        random = new Random(seed);
        controller.checkStoreWith(() -> CompletableFuture.completedFuture(STORE_ID));
        store.objects()
                .put(
                        Keys.STORE,
                        Formats.encode(
                                Formats.Type.STORE,
                                StoreIdentity.newBuilder()
                                        .setStoreId(Uuids.toBytes(STORE_ID))
                                        .build()));
        backups = new Backups(this, store, SETTINGS, this, random);
    }

    /** Returns a new cluster that has nothing but this one's objects. */
    BackupWorld successor() {
        BackupWorld next = new BackupWorld(random.nextLong());
        next.store.objects().putAll(store.objects());
        next.nowMillis = nowMillis;
        return next;
    }

    /** Replaces the controller, which forgets everything that it has in memory. */
    void failOver() {
        backups.close();
        events.clear();
        backups = new Backups(this, store, SETTINGS, this, random);
    }

    void pass(long millis) {
        long until = nowMillis + millis;
        while (events.element().dueMillis() <= until) {
            step();
        }
        nowMillis = until;
    }

    void step() {
        Event event = events.remove();
        nowMillis = Math.max(nowMillis, event.dueMillis());
        event.action().run();
    }

    <T> T await(CompletableFuture<T> future) {
        for (long until = nowMillis + DELAY; !future.isDone(); step()) {
            assertThat(nowMillis).isLessThan(until);
        }
        return future.join();
    }

    RemotePrefix create(String name, int partitions, String... configs) {
        Map<String, String> all = new TreeMap<>(Map.of(TieringConfigs.ENABLE, "true"));
        for (int i = 0; i < configs.length; i += 2) {
            all.put(configs[i], configs[i + 1]);
        }
        assertThat(controller
                        .createTopics(List.of(NewTopicSpec.of(name, partitions, 1, all)), false)
                        .join()
                        .get(0)
                        .error())
                .isEmpty();
        return topic(name).remotePrefix();
    }

    void delete(String name) {
        controller.deleteTopics(List.of(name)).join();
    }

    TopicImage topic(String name) {
        return image().topic(name).orElseThrow();
    }

    Manifest manifest(RemotePrefix prefix, int partition) {
        String key = Keys.manifest(Bucket.directory(prefix, partition));
        byte[] bytes = store.objects().get(key);
        return bytes == null ? Manifest.getDefaultInstance() : Formats.manifest(key, bytes);
    }

    void edit(RemotePrefix prefix, int partition, Consumer<Manifest.Builder> change) {
        Manifest.Builder manifest = manifest(prefix, partition).toBuilder().setLeaderEpoch(7);
        change.accept(manifest.setSequence(manifest.getSequence() + 1));
        store.objects().put(Keys.manifest(Bucket.directory(prefix, partition)), Formats.encode(manifest.build()));
    }

    /** Uploads objects of two batches with five records each, and moves every three of them into a page. */
    void upload(RemotePrefix prefix, int partition, int objects) {
        String directory = Bucket.directory(prefix, partition);
        edit(prefix, partition, manifest -> {
            for (int i = 0; i < objects; i++) {
                DataObjectWriter writer = new DataObjectWriter(manifest.getEndOffset(), 1);
                for (int batch = 0; batch < 2; batch++) {
                    ByteBuffer bytes =
                            ByteBuffer.wrap(TestBatch.idempotent(3, (short) 0, 0, 5, batch == 0 ? valueBytes : 10));
                    BatchHeader.assign(bytes, 0, writer.endOffset(), 7);
                    writer.add(Unpooled.wrappedBuffer(bytes), List.of());
                }
                DataObjectWriter.Finished object = writer.finish(7, random.nextLong(), nowMillis);
                store.objects().put(Keys.object(directory, object.entry()), ByteBufUtil.getBytes(object.bytes()));
                manifest.addEntries(object.entry()).setEndOffset(object.entry().getEndOffset());
                List<ObjectEntry> loose = manifest.getEntriesList().stream()
                        .filter(entry -> entry.getPageEntries() == 0)
                        .toList();
                if (loose.size() == 3) {
                    Formats.NewPage page = Formats.newPage(loose, 7, random.nextLong());
                    store.objects().put(Keys.object(directory, page.entry()), page.bytes());
                    loose.forEach(entry -> manifest.removeEntries(manifest.getEntriesCount() - 1));
                    manifest.addEntries(page.entry());
                }
            }
        });
    }

    /** Returns the keys under a directory, without that directory. */
    List<String> keys(String directory) {
        return store.objects().keySet().stream()
                .filter(key -> key.startsWith(directory))
                .map(key -> key.substring(directory.length()))
                .toList();
    }

    void commit(String group, String topic, int partition, long offset) {
        commit(new OffsetCopy(
                group,
                false,
                List.of(new OffsetCopy.Change(
                        new NamedPartition(topic, partition), STORE_ID, -1, offset, "at " + offset)),
                new TreeMap<>()));
    }

    /** Returns a group's offsets by {@code TOPIC:PARTITION}. */
    Map<String, Long> offsetsOf(String group) {
        Map<String, Long> offsets = new TreeMap<>();
        readGroup(group, false)
                .join()
                .offsets()
                .forEach((partition, offset) -> offsets.put(partition.toString(), offset.offset()));
        return offsets;
    }

    RestoreTopicsResponse request(RestoreTopicsRequest.Builder request) {
        return await(backups.restore(request.build()));
    }

    /** Executes a restore, and lets it run for a while. */
    RestoreTopicsResponse restore(RestoreTopicsRequest.Builder request) {
        RestoreTopicsResponse plan = request(request.setExecute(true));
        pass(3000);
        return plan;
    }

    RestoreProgress progress(String topic) {
        return await(backups.describe(
                        DescribeRestoresRequest.newBuilder().addTopics(topic).build()))
                .getRestores(0);
    }

    List<RemotePrefixDescription> list() {
        return await(backups.list(ListRemotePrefixesRequest.getDefaultInstance()))
                .getPrefixesList();
    }

    PurgeRemotePrefixResponse purge(RemotePrefix prefix) {
        return await(backups.purge(
                PurgeRemotePrefixRequest.newBuilder().setId(" " + prefix + "/").build()));
    }

    static void assertRefused(ErrorReason reason, String text, Runnable call) {
        org.assertj.core.api.Assertions.assertThatThrownBy(call::run).satisfies(failure -> {
            assertThat(BrokerException.errorOf(failure).getReason()).isEqualTo(reason);
            assertThat(BrokerException.errorOf(failure).getMessage()).contains(text);
        });
    }

    @Override
    public int nodeId() {
        return 1;
    }

    @Override
    public MetadataImage image() {
        return image.get();
    }

    @Override
    public Controller controller() {
        return controller;
    }

    @Override
    public boolean isActiveController() {
        return true;
    }

    @Override
    public CompletableFuture<List<Long>> offsets(List<OffsetQuery> queries) {
        return CompletableFuture.completedFuture(
                queries.stream().map(this::offset).toList());
    }

    private long offset(OffsetQuery query) {
        TopicImage topic = topic(query.getTopic());
        if (query.getBeginning() && !topic.isRestoring()) {
            return manifest(topic.remotePrefix(), query.getPartition()).getLogStartOffset();
        }
        Long end = ends.get(query.getTopic() + ":" + query.getPartition());
        if (end != null || !topic.isRestoring()) {
            return end == null ? 0 : end;
        } else if (!topic.isTiered()) {
            return query.getBeginning() ? logStart : logEnd();
        }
        Manifest manifest = manifest(topic.remotePrefix(), query.getPartition());
        return query.getBeginning() ? manifest.getLogStartOffset() : manifest.getEndOffset();
    }

    long logEnd() {
        return log.isEmpty() ? 0 : BatchHeader.nextOffset(log.get(log.size() - 1), 0);
    }

    @Override
    public CompletableFuture<List<GroupOffsets>> readAllGroups(Set<String> topics) {
        return areCoordinatorsDown
                ? CompletableFuture.failedFuture(
                        new BrokerException(ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE, "no coordinator"))
                : CompletableFuture.completedFuture(List.copyOf(groups.values()));
    }

    @Override
    public CompletableFuture<GroupOffsets> readGroup(String name, boolean isQueue) {
        return CompletableFuture.completedFuture(
                areCoordinatorsDown
                        ? GroupOffsets.unreadable(name, isQueue, "no coordinator")
                        : groups.getOrDefault(name, GroupOffsets.ofConsumers(name, false, new TreeMap<>())));
    }

    @Override
    public CompletableFuture<String> commit(OffsetCopy copy) {
        if (copy.configs().containsKey(GroupConfigCatalog.DEAD_LETTER_TOPIC)) {
            return CompletableFuture.completedFuture("no dead-letter topic");
        }
        var offsets = new TreeMap<>(readGroup(copy.group(), false).join().offsets());
        copy.changes()
                .forEach(change -> offsets.put(
                        change.partition(),
                        new GroupOffsets.Offset(change.offset(), change.metadata(), false, change.progress())));
        groups.put(copy.group(), new GroupOffsets(copy.group(), copy.isQueue(), false, offsets, copy.configs(), ""));
        return CompletableFuture.completedFuture("");
    }

    @Override
    public CompletableFuture<Optional<LeaderState>> leaderState(LogId id) {
        int epoch =
                image().partition(id.topicId(), id.partition()).orElseThrow().leaderEpoch();
        return CompletableFuture.completedFuture(Optional.of(
                new LeaderState(epoch, WriteMode.MIRROR, logStart, logEnd(), logEnd(), logEnd(), List.of(), true)));
    }

    @Override
    public Runnable charge(long bytes) {
        chargedBytes += bytes;
        return () -> chargedBytes -= bytes;
    }

    @Override
    public CompletableFuture<AppendResult> append(LogId id, int leaderEpoch, List<ByteBuffer> batches) {
        for (ByteBuffer batch : batches) {
            assertThat(BatchHeader.baseOffset(batch, 0)).isEqualTo(logEnd());
            log.add(ByteBuffer.allocate(batch.remaining())
                    .put(batch.duplicate())
                    .flip());
        }
        return CompletableFuture.completedFuture(new AppendResult.Appended(0, -1, logStart));
    }

    @Override
    public void adopt(LogId id, int leaderEpoch, Arrivals arrivals) {}

    @Override
    public CompletableFuture<OffsetAnswer> trim(LogId id, int leaderEpoch, long offset) {
        logStart = offset;
        return CompletableFuture.completedFuture(new OffsetAnswer.Found(offset, -1, leaderEpoch));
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
        events.add(new Event(nowMillis + delayNanos / 1_000_000, posted++, event));
    }

    @Override
    public long nowNanos() {
        return nowMillis * 1_000_000;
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
    public CompletableFuture<List<GroupOffsets>> readConsumerGroups(Set<String> topics) {
        duringCut.run();
        return readAllGroups(topics)
                .thenApply(all -> all.stream().filter(group -> !group.isQueue()).toList());
    }

    @Override
    public CompletableFuture<Long> holdMarkers(MarkerHold hold) {
        return CompletableFuture.completedFuture(holdReceipt);
    }

    @Override
    public CompletableFuture<List<UploadResult>> upload(List<UploadTarget> targets, Duration wait) {
        return CompletableFuture.completedFuture(targets.stream()
                .map(target -> {
                    long end = image().topic(Uuids.fromBytes(target.getTopicId()))
                            .map(topic -> manifest(topic.remotePrefix(), target.getPartition())
                                    .getEndOffset())
                            .orElse(-1L);
                    return UploadResult.newBuilder()
                            .setEndOffset(end)
                            .setProblem(end < target.getEndOffset() ? "it lags" : "")
                            .build();
                })
                .toList());
    }

    @Override
    public CompletableFuture<Void> releaseDefaultMqttTopic() {
        delete("mqtt");
        return Bucket.done();
    }

    void enableBackup() {
        controller
                .alterEntityConfigs(new CommandBody.AlterEntityConfigs(
                        EntityType.CLUSTER,
                        "",
                        false,
                        new TreeMap<>(Map.of(ClusterConfigCatalog.BACKUP, Optional.of("true")))))
                .join();
    }

    Bucket bucket() {
        return new Bucket(this, store, SETTINGS);
    }
}
