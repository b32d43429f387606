// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.pubsub.member;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.proto.ErrorReasons;
import io.varve.proto.internal.v1.ForwardConsumeRequest;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommitOffsetsResponse;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.ConsumeAck;
import io.varve.proto.v1.ConsumeRequest;
import io.varve.proto.v1.ConsumeResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.FetchOffsetsRequest;
import io.varve.proto.v1.FetchOffsetsResponse;
import io.varve.proto.v1.GroupPartitions;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.HeartbeatResponse;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.OffsetResult;
import io.varve.proto.v1.OffsetToCommit;
import io.varve.proto.v1.PartitionName;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.ReadResponse;
import io.varve.proto.v1.StoredRecord;
import io.varve.proto.v1.TopicPartitions;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The logs of one topic, a coordinator and a caller around a {@link StreamMember}, in virtual time. It checks P71 at every step. */
final class MemberWorld implements MemberPorts {
    static final String TOPIC = "orders";
    static final int PARTITIONS = 4;
    static final int FOREIGN_EPOCH = 1_000_000;

    static final class Log {
        final NavigableSet<Long> records = new TreeSet<>();
        final NavigableSet<Long> unacked = new TreeSet<>();
        final List<Long> delivered = new ArrayList<>();
        long start;
        long end;
        long committed = -1;
        int committedEpoch;
        long firstUnprocessed;
    }

    private record Event(long millis, long order, Runnable action) {}

    final Random random;
    final List<Log> logs = Stream.generate(Log::new).limit(PARTITIONS).toList();
    final StreamMember member;
    /** The responses with records that the caller has not taken yet. */
    final Deque<ConsumeResponse> inbox = new ArrayDeque<>();

    final List<HeartbeatRequest> heartbeats = new ArrayList<>();
    final List<ForwardConsumeRequest> reads = new ArrayList<>();
    ByteString topicId = ByteString.copyFromUtf8("id");
    /** The id for which the coordinator's offsets hold. */
    ByteString offsetsTopicId = topicId;

    Set<Integer> hanging = Set.of();
    Set<Integer> target = Set.of(0, 1, 2, 3);
    Set<Integer> owned = Set.of();
    /** The share of calls that fail, before or after they take effect, and of reads for which the node has no room. */
    double faults;

    boolean checksOffsets = true;

    @Nullable
    Error heartbeatError;

    @Nullable
    Error nextReadError;

    int partitionsMax = Integer.MAX_VALUE;
    int reservedPartitions;
    boolean hasLeft;
    boolean hasEnded;

    @Nullable
    Error endError;

    long now;

    private final MemberSettings settings;
    private final PriorityQueue<Event> events =
            new PriorityQueue<>(Comparator.comparingLong(Event::millis).thenComparingLong(Event::order));
    private long order;
    private long alarm;
    private int epoch = 1;

    /** @param partitionsAtStart the higher partitions count as added later */
    MemberWorld(long seed, ConsumeRequest.Builder first, int partitionsAtStart) {
        random = new Random(seed);
        settings = MemberSettings.of(first.setGroup("billing").addTopics(TOPIC).build());
        member = new StreamMember(settings, Map.of(topicId, partitionsAtStart), "member", this);
    }

    /** Some offsets have no record, as after compaction or for transaction markers. */
    void append(int partition, int offsets, double gaps) {
        Log log = logs.get(partition);
        for (int i = 0; i < offsets; i++, log.end++) {
            if (random.nextDouble() >= gaps) {
                log.records.add(log.end);
            }
        }
    }

    /** The leader changes after every seventh offset. */
    static int epochAt(long offset) {
        return offset < 0 ? 0 : (int) (1 + offset / 7);
    }

    void rebalance(Set<Integer> partitions) {
        target = partitions;
        epoch++;
    }

    void acknowledge(int partition, long offset) {
        Log log = logs.get(partition);
        log.unacked.headSet(offset, true).clear();
        log.firstUnprocessed = Math.max(log.firstUnprocessed, offset + 1);
        var ack =
                ConsumeAck.newBuilder().setTopic(TOPIC).setPartition(partition).setOffset(offset);
        handle(() -> member.request(ConsumeRequest.newBuilder().setAck(ack).build()));
    }

    void acknowledgeAll() {
        for (int partition = 0; partition < PARTITIONS; partition++) {
            if (!logs.get(partition).unacked.isEmpty()) {
                acknowledge(partition, logs.get(partition).unacked.last());
            }
        }
    }

    int unacked() {
        return logs.stream().mapToInt(log -> log.unacked.size()).sum();
    }

    void handle(Runnable event) {
        alarm = member.handle(now, event);
        assertThat(alarm).isGreaterThanOrEqualTo(now);
    }

    void pass(long millis) {
        long until = now + millis;
        for (int steps = 0; ; steps++) {
            assertThat(steps).as("events without a pause").isLessThan(1_000_000);
            long next = Math.min(
                    alarm, events.isEmpty() ? Long.MAX_VALUE : events.peek().millis());
            if (next > until) {
                now = until;
                return;
            }
            now = next;
            handle(next == alarm ? () -> {} : events.remove().action());
        }
    }

    private void later(Runnable action) {
        events.add(new Event(now + 1 + random.nextInt(20), order++, action));
    }

    private <T> void call(Supplier<T> effect, Consumer<T> answered, Consumer<Error> failed) {
        Runnable lost = () -> failed.accept(ErrorReasons.error(ErrorReason.ERROR_REASON_NETWORK_EXCEPTION, "lost"));
        later(() -> {
            if (random.nextDouble() < faults) {
                lost.run();
                return;
            }
            T answer = effect.get();
            later(random.nextDouble() < faults ? lost : () -> answered.accept(answer));
        });
    }

    @Override
    public void heartbeat(HeartbeatRequest request, Consumer<HeartbeatResponse> answered, Consumer<Error> failed) {
        heartbeats.add(request);
        Error refusal = heartbeatError;
        if (refusal != null) {
            later(() -> failed.accept(refusal));
            return;
        }
        Set<Integer> reported = new TreeSet<>();
        request.getOwned().getTopicsList().forEach(topic -> reported.addAll(topic.getPartitionsList()));
        for (int partition : owned) {
            Log log = logs.get(partition);
            if (!reported.contains(partition) && checksOffsets) {
                assertThat(log.records.subSet(Math.min(log.committed, log.firstUnprocessed), log.firstUnprocessed))
                        .as("acknowledged but uncommitted records of the released partition %d", partition)
                        .isEmpty();
                assertThat(request.getMemberEpoch() < 0 || log.unacked.isEmpty())
                        .isTrue();
            }
        }
        owned = reported;
        call(
                () -> {
                    hasLeft |= request.getMemberEpoch() < 0;
                    var topic = TopicPartitions.newBuilder().setTopic(TOPIC).setTopicId(topicId);
                    return HeartbeatResponse.newBuilder()
                            .setMemberEpoch(epoch)
                            .setHeartbeatIntervalMs(3_000)
                            .setAssignment(GroupPartitions.newBuilder()
                                    .addTopics(topic.addAllPartitions(new TreeSet<>(target))))
                            .build();
                },
                answered,
                failed);
    }

    @Override
    public void fetchOffsets(
            FetchOffsetsRequest request, Consumer<FetchOffsetsResponse> answered, Consumer<Error> failed) {
        Supplier<FetchOffsetsResponse> fetch = () -> {
            var response = FetchOffsetsResponse.newBuilder();
            List<PartitionName> names = new ArrayList<>(request.getPartitionsList());
            Collections.shuffle(names, random); // The coordinator has its own order.
            names.forEach(name -> response.addOffsetsBuilder()
                    .setTopic(TOPIC)
                    .setPartition(name.getPartition())
                    .setTopicId(offsetsTopicId)
                    .setLeaderEpoch(logs.get(name.getPartition()).committedEpoch)
                    .setOffset(logs.get(name.getPartition()).committed));
            return response.build();
        };
        call(fetch, answered, failed);
    }

    @Override
    public void commit(CommitOffsetsRequest request, Consumer<CommitOffsetsResponse> answered, Consumer<Error> failed) {
        Supplier<CommitOffsetsResponse> commit = () -> {
            var response = CommitOffsetsResponse.newBuilder();
            for (OffsetToCommit offset : request.getOffsetsList()) {
                CommittedOffset.Builder result = response.addResultsBuilder();
                Log log = logs.get(offset.getPartition());
                if (request.getMemberEpoch() != epoch) {
                    result.setError(ErrorReasons.error(ErrorReason.ERROR_REASON_STALE_MEMBER_EPOCH, "stale"));
                    continue;
                }
                if (checksOffsets) {
                    Long unprocessed = log.records.ceiling(log.firstUnprocessed);
                    assertThat(offset.getOffset())
                            .isBetween(log.committed, unprocessed == null ? log.end : unprocessed);
                    assertThat(offset.getLeaderEpoch()).isEqualTo(epochAt(offset.getOffset() - 1));
                }
                log.committedEpoch = offset.getLeaderEpoch();
                log.committed = offset.getOffset();
            }
            return response.build();
        };
        call(commit, answered, failed);
    }

    @Override
    public void listOffsets(List<OffsetQuery> queries, Consumer<List<OffsetResult>> answered, Consumer<Error> failed) {
        Supplier<List<OffsetResult>> find = () -> queries.stream()
                .map(query -> {
                    Log log = logs.get(query.getPartition());
                    return OffsetResult.newBuilder()
                            .setOffset(query.hasEnd() ? log.end : log.start)
                            .build();
                })
                .toList();
        call(find, answered, failed);
    }

    @Override
    public void read(ForwardConsumeRequest request, Consumer<ReadResponse> answered, Consumer<Error> failed) {
        reads.add(request);
        if (request.getLastReadEpoch() > FOREIGN_EPOCH) {
            later(() -> failed.accept(ErrorReasons.error(ErrorReason.ERROR_REASON_UNKNOWN_LEADER_EPOCH, "unknown")));
        } else if (!hanging.contains(request.getRead().getPartition())) {
            read(request.getRead(), now + request.getRead().getMaxWaitMs(), answered, failed);
        }
    }

    private void read(ReadRequest read, long untilMillis, Consumer<ReadResponse> answered, Consumer<Error> failed) {
        Log log = logs.get(read.getPartition());
        Error refusal = read.getOffset() < log.start || read.getOffset() > log.end
                ? ErrorReasons.error(ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE, "out of range")
                : null;
        Error error = nextReadError == null ? refusal : nextReadError;
        nextReadError = null;
        if (error != null) {
            later(() -> failed.accept(error));
        } else if (read.getOffset() == log.end && now < untilMillis) {
            events.add(new Event(now + 50, order++, () -> read(read, untilMillis, answered, failed)));
        } else {
            var response = ReadResponse.newBuilder()
                    .setHighWatermark(log.end)
                    .setLastStableOffset(log.end)
                    .setNextOffset(log.end);
            for (long offset : log.records.tailSet(read.getOffset())) {
                if (response.getRecordsCount() == read.getMaxRecords()) {
                    response.setNextOffset(offset);
                    break;
                }
                response.addRecords(StoredRecord.newBuilder().setOffset(offset).setLeaderEpoch(epochAt(offset)));
            }
            response.setLastLeaderEpoch(epochAt(response.getNextOffset() - 1));
            if (random.nextDouble() < faults) {
                response.clearRecords().setNextOffset(read.getOffset());
            }
            call(response::build, answered, failed);
        }
    }

    @Override
    public int admitRead() {
        if (random.nextDouble() < faults) {
            later(() -> {});
            return 0;
        }
        return 1 << 20;
    }

    @Override
    public void send(ConsumeResponse response) {
        assertThat(hasEnded).isFalse();
        if (response.getRecordsCount() > 0) {
            inbox.add(response);
        }
        response.getAssignment().getTopicsList().stream()
                .flatMap(topic -> topic.getPartitionsList().stream())
                .forEach(partition -> assertThat(logs.get(partition).committed)
                        .as("the committed offset of the announced partition %d", partition)
                        .isNotNegative());
        Log log = logs.get(response.getPartition());
        for (StoredRecord record : response.getRecordsList()) {
            if (checksOffsets) {
                long from = log.delivered.isEmpty() ? 0 : log.delivered.get(log.delivered.size() - 1) + 1;
                assertThat(record.getOffset()).as("the next record").isEqualTo(log.records.ceiling(from));
            }
            assertThat(log.committed).as("the stored start").isNotNegative();
            log.delivered.add(record.getOffset());
            log.unacked.add(record.getOffset());
        }
        assertThat(unacked()).isLessThanOrEqualTo(settings.unackedMax());
    }

    @Override
    public @Nullable Error reservePartitions(int more) {
        if (more > partitionsMax - reservedPartitions) {
            return ErrorReasons.error(ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED, "too many");
        }
        reservedPartitions += more;
        return null;
    }

    @Override
    public void end(@Nullable Error error) {
        assertThat(hasEnded).isFalse();
        assertThat(reservedPartitions).isZero();
        hasEnded = true;
        endError = error;
    }
}
