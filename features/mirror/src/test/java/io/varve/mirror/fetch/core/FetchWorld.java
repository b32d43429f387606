// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.fetch.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.image.LinkSpec;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicMode;
import io.varve.mirror.api.Answer;
import io.varve.mirror.api.Fetch;
import io.varve.mirror.api.Fetched;
import io.varve.mirror.api.Source;
import io.varve.mirror.api.SourceFailure.Reason;
import io.varve.mirror.api.SourceMetadata;
import io.varve.mirror.api.SourcePartition;
import io.varve.proto.internal.v1.MirrorPartitionProgress;
import io.varve.record.BatchHeader;
import io.varve.replication.AppendResult;
import io.varve.replication.LeaderState;
import io.varve.replication.OffsetAnswer;
import io.varve.replication.RejectReason;
import io.varve.replication.WriteMode;
import io.varve.storage.Arrivals;
import io.varve.storage.Durability;
import io.varve.storage.LogId;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** A {@link FetchCore} between a source with one broker and a node that leads partition 0 of each topic, in virtual time. */
final class FetchWorld implements FetchPort {
    static final int FETCH_BYTES = 300;
    static final int SILENCE_MILLIS = 10_000;

    /** One topic on both sides. */
    final class Topic {
        final UUID id = new UUID(1, topics.size() + 1);
        final TestLog source = new TestLog();
        final TestLog mirror = new TestLog();
        final String name;
        UUID sourceId = new UUID(2, 2);
        int sourceEpoch;

        int appends;
        int reads;

        private Topic(String name) {
            this.name = name;
        }

        TopicMode mode() {
            return image.topic(id).orElseThrow().mode();
        }

        void change(UnaryOperator<TopicMode> change) {
            apply(new MetadataRecord.TopicModeRecord(id, change.apply(mode())));
        }

        Optional<TopicMode.PauseReason> pause() {
            return mode().pause().map(TopicMode.Pause::reason);
        }

        MirrorPartitionProgress progress() {
            return core.progress().getPartitionsList().stream()
                    .filter(partition -> partition.getTopic().equals(name))
                    .findFirst()
                    .orElseThrow();
        }

        private SourcePartition leader() {
            return new SourcePartition(name, sourceId, 0, 1, sourceEpoch);
        }
    }

    final FetchCore core = new FetchCore(
            "old", 1, new FetchSettings(FETCH_BYTES, FETCH_BYTES, 4_000, 500, 100, 1_000, SILENCE_MILLIS), this);

    /** The source has the offsets below this one only in a remote store that does not answer in time. */
    long slowBelow;

    boolean isSourceUp = true;
    boolean hasRoom = true;
    boolean commits = true;
    String diskRefusal;
    long connection;
    int poolBytes = 5_000;
    int unreleased;
    int rejections;
    Runnable beforeListOffsets = () -> {};

    private final Map<String, Topic> topics = new LinkedHashMap<>();
    private final Queue<Runnable> events = new ArrayDeque<>();
    private final List<Runnable> atNextTick = new ArrayList<>();
    private final List<Runnable> uncommitted = new ArrayList<>();
    private MetadataImage image = MetadataImage.EMPTY;
    private long now;

    FetchWorld() {
        throttle(0);
    }

    void throttle(long bytesPerSecond) {
        var all = LinkSpec.Selection.ALL;
        var spec = new LinkSpec(List.of(), all, all, new TreeMap<>(), bytesPerSecond, false);
        apply(new MetadataRecord.LinkRecord("old", 1, 1, "cluster", spec, Optional.empty()));
    }

    Topic topic(String name, Map<String, String> configs) {
        Topic topic = new Topic(name);
        topics.put(name, topic);
        apply(new MetadataRecord.TopicRecord(topic.id, name, new TreeMap<>(configs), Durability.FLUSHED));
        apply(new MetadataRecord.PartitionRecord(
                topic.id,
                new PartitionImage(
                        0,
                        new PartitionImage.Assignment(List.of(1), List.of(new UUID(3, 3))),
                        new PartitionImage.InSync(List.of(1), List.of(), List.of()),
                        new PartitionImage.Leadership(1, 1),
                        1,
                        1,
                        Durability.FLUSHED,
                        0)));
        topic.change(mode -> TopicMode.mirror("old", topic.sourceId, wallMillis()));
        return topic;
    }

    private void apply(MetadataRecord record) {
        image = image.plus(record);
        core.onImage(image);
    }

    void run(long millis) {
        for (long until = now + millis; now < until; ) {
            now += 100;
            events.addAll(atNextTick);
            atNextTick.clear();
            if (commits) {
                events.addAll(uncommitted);
                uncommitted.clear();
            }
            core.tick();
            for (int count = 0; !events.isEmpty(); count++) {
                assertThat(count).as("events without any time passing").isLessThan(10_000);
                events.remove().run();
            }
        }
    }

    void settle() {
        run(4_000);
    }

    /** The source changes while the link cannot reach it. */
    void outage(long millis, Runnable meanwhile) {
        isSourceUp = false;
        run(millis);
        meanwhile.run();
        connection++;
        isSourceUp = true;
        settle();
    }

    @Override
    public long nowMillis() {
        return now;
    }

    @Override
    public long wallMillis() {
        return 1_000_000 + now;
    }

    private static <T> Answer<T> unreachable() {
        return Answer.failed(Reason.UNREACHABLE, "the source is down");
    }

    @Override
    public void metadata(Collection<String> names, Consumer<Answer<SourceMetadata>> done) {
        Map<String, Answer<SourceMetadata.Topic>> found = new TreeMap<>();
        names.stream()
                .map(topics::get)
                .forEach(topic -> found.put(
                        topic.name,
                        Answer.of(new SourceMetadata.Topic(topic.name, topic.sourceId, List.of(topic.leader())))));
        events.add(() ->
                done.accept(isSourceUp ? Answer.of(new SourceMetadata("cluster", List.of(), found)) : unreachable()));
    }

    @Override
    public void fetch(Fetch fetch, Consumer<Answer<Fetched>> done) {
        atNextTick.add(() -> done.accept(isSourceUp ? answer(fetch) : unreachable()));
    }

    private Answer<Fetched> answer(Fetch fetch) {
        List<Answer<Fetched.Partition>> partitions = new ArrayList<>();
        int bytes = 0;
        for (Fetch.Position position : fetch.positions()) {
            Topic topic = topics.get(position.partition().topic());
            TestLog log = topic.source;
            int epoch = position.partition().leaderEpoch();
            if (epoch != SourcePartition.NONE && epoch != topic.sourceEpoch) {
                partitions.add(Answer.failed(Reason.NOT_LEADER, "the epoch is another"));
                continue;
            }
            if (position.offset() < log.start || position.offset() > log.end) {
                partitions.add(Answer.failed(Reason.OFFSET_OUT_OF_RANGE, "out of range"));
                continue;
            }
            ByteBuffer records = position.offset() < slowBelow
                    ? ByteBuffer.allocate(0)
                    : log.read(position.offset(), fetch.maxBytes() - bytes);
            bytes += records.remaining();
            partitions.add(Answer.of(
                    new Fetched.Partition(log.end, log.lastStableOffset(), log.start, records, List.of(), null)));
        }
        if (bytes > poolBytes) {
            return Answer.failed(Reason.OVERSIZED, "the response has " + bytes + " bytes");
        }
        unreleased++;
        return Answer.of(new Fetched(partitions, connection, () -> unreleased--));
    }

    @Override
    public void listOffsets(
            List<SourcePartition> partitions,
            Source.OffsetKind kind,
            Consumer<Map<SourcePartition, Answer<Long>>> done) {
        Map<SourcePartition, Answer<Long>> offsets = new LinkedHashMap<>();
        beforeListOffsets.run();
        for (SourcePartition partition : partitions) {
            TestLog log = topics.get(partition.topic()).source;
            offsets.put(
                    partition,
                    Answer.of(
                            switch (kind) {
                                case LOG_START -> log.start;
                                case LOCAL_START -> Math.max(log.start, slowBelow);
                                default -> log.end;
                            }));
        }
        events.add(() -> done.accept(offsets));
    }

    private Topic topicOf(UUID id) {
        return topics.get(image.topic(id).orElseThrow().name());
    }

    @Override
    public void leaderState(LogId id, Consumer<Optional<LeaderState>> done) {
        TestLog log = topicOf(id.topicId()).mirror;
        var state = new LeaderState(
                1, WriteMode.MIRROR, log.start, log.end, log.end, log.lastStableOffset(), log.openTransactions(), true);
        events.add(() -> done.accept(Optional.of(state)));
    }

    @Override
    public void lastBatch(LogId id, Consumer<Optional<ByteBuffer>> done, Consumer<String> failed) {
        topicOf(id.topicId()).reads++;
        events.add(() -> done.accept(topicOf(id.topicId()).mirror.lastNonEmpty()));
    }

    @Override
    public boolean hasRoom() {
        return hasRoom;
    }

    @Override
    public void adopt(LogId id, int leaderEpoch, Arrivals arrivals) {}

    @Override
    public void append(LogId id, int leaderEpoch, List<ByteBuffer> batches, Consumer<AppendResult> done) {
        Topic topic = topicOf(id.topicId());
        topic.appends++;
        if (rejections-- > 0 || BatchHeader.baseOffset(batches.get(0), 0) != topic.mirror.end) {
            uncommitted.add(() -> done.accept(new AppendResult.Rejected(RejectReason.NOT_ENOUGH_REPLICAS, "rejected")));
            return;
        }
        for (ByteBuffer batch : batches) {
            assertThat(BatchHeader.baseOffset(batch, 0)).isEqualTo(topic.mirror.end);
            topic.mirror.add(batch);
        }
        uncommitted.add(() -> done.accept(new AppendResult.Appended(0, AppendResult.NO_TIME, 0)));
    }

    @Override
    public void trim(LogId id, int leaderEpoch, long offset, Consumer<OffsetAnswer> done) {
        topicOf(id.topicId()).mirror.trim(offset);
        events.add(() -> done.accept(new OffsetAnswer.Found(offset, OffsetAnswer.NO_TIMESTAMP, leaderEpoch)));
    }

    @Override
    public void pause(UUID topicId, TopicMode.Pause pause, Consumer<Boolean> done) {
        atNextTick.add(() -> {
            topicOf(topicId).change(mode -> mode.paused(pause));
            done.accept(true);
        });
    }

    @Override
    public int diskDelayMillis() {
        return 0;
    }

    @Override
    public String diskRefusal() {
        return diskRefusal;
    }
}
