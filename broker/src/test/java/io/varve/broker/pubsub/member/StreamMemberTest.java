// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.pubsub.member;

import static io.varve.broker.pubsub.member.MemberWorld.PARTITIONS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.broker.data.ReadHandle;
import io.varve.broker.pubsub.member.MemberWorld.Log;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.ConsumeAck;
import io.varve.proto.v1.ConsumeRequest;
import io.varve.proto.v1.ErrorReason;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class StreamMemberTest {
    private static final int SEEDS = Integer.getInteger("member.seeds", 40);

    private static MemberWorld world(ConsumeRequest.Builder first) {
        return new MemberWorld(1, first, PARTITIONS);
    }

    private static MemberWorld worldWithTenUnackedRecords() {
        MemberWorld world =
                world(ConsumeRequest.newBuilder().setMaxUnackedRecords(2_000).setAckTimeoutMs(20_000));
        world.append(0, 10, 0);
        world.pass(1_000);
        assertThat(world.unacked()).isEqualTo(10);
        return world;
    }

    @Test
    void shouldDeliverEveryRecordOnceInOrderAndCommitOnlyAcknowledgedOnesUnderFaultsAndRebalances() {
        for (int seed = 1; seed <= SEEDS; seed++) {
            try {
                runRandomly(seed);
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("seed " + seed + " failed", e);
            }
        }
    }

    private static void runRandomly(int seed) {
        int window = List.of(0, 1, 3, 10, 200).get(seed % 5);
        MemberWorld world = new MemberWorld(seed, ConsumeRequest.newBuilder().setMaxUnackedRecords(window), PARTITIONS);
        Random random = world.random;
        world.faults = 0.2 * random.nextDouble();
        for (int step = 0; step < 300; step++) {
            int partition = random.nextInt(PARTITIONS);
            List<Long> unacked = List.copyOf(world.logs.get(partition).unacked);
            int choice = random.nextInt(20);
            if (choice == 0) {
                world.rebalance(IntStream.range(0, PARTITIONS)
                        .filter(any -> random.nextBoolean())
                        .boxed()
                        .collect(Collectors.toSet()));
            } else if (choice < 5) {
                world.append(partition, 1 + random.nextInt(10), 0.3);
            } else if (!unacked.isEmpty()) {
                world.acknowledge(partition, unacked.get(random.nextInt(unacked.size())));
            }
            world.pass(random.nextInt(200));
        }
        world.faults = 0;
        world.rebalance(Set.of(0, 1, 2, 3));
        for (int round = 0; round < 1_000 && !world.logs.stream().allMatch(log -> log.committed == log.end); round++) {
            world.acknowledgeAll();
            world.pass(100);
        }
        world.handle(() -> world.member.finish(null));
        world.pass(1_000);

        for (Log log : world.logs) {
            assertThat(log.delivered).isEqualTo(List.copyOf(log.records));
            assertThat(log.committed).isEqualTo(log.end);
        }
        assertThat(world.hasLeft && world.hasEnded).isTrue();
        assertThat(world.endError).isNull();
    }

    @Test
    void shouldKeepARevokedPartitionUntilItsRecordsAreAcknowledgedAndCommitted() {
        MemberWorld world = worldWithTenUnackedRecords();

        world.rebalance(Set.of(1));
        world.acknowledge(0, 4);
        world.pass(5_000);
        world.append(0, 5, 0);
        world.pass(5_000);
        assertThat(world.owned).containsExactly(0, 1);
        assertThat(world.logs.get(0).committed).isEqualTo(5);

        world.acknowledge(0, 9);
        world.pass(200);
        assertThat(world.owned).containsExactly(1);
        assertThat(world.logs.get(0).committed).isEqualTo(10);
        assertThat(world.logs.get(0).delivered).hasSize(10);
    }

    @Test
    void shouldLeaveTheGroupWhenTheCallerStopsAcknowledging() {
        MemberWorld world = worldWithTenUnackedRecords();

        world.pass(15_000);
        world.acknowledge(0, 2);
        world.pass(15_000);
        assertThat(world.hasEnded).isFalse();
        world.acknowledge(0, 2); // A repeated acknowledgement is no progress.
        world.pass(6_000);

        assertThat(world.hasLeft).isTrue();
        assertThat(world.logs.get(0).committed).isEqualTo(3);
        assertThat(world.endError.getReason()).isEqualTo(ErrorReason.ERROR_REASON_MEMBERSHIP_LOST);
        assertThat(world.endError.getMessage()).contains("none of 7 records", "20000");
    }

    @Test
    void shouldServeABacklogBesideAPartitionThatAlwaysHasNewRecords() {
        MemberWorld world = world(ConsumeRequest.newBuilder().setMaxUnackedRecords(8));
        world.append(0, 1_000, 0);

        for (int step = 0; step < 400; step++) {
            world.append(1, 1, 0);
            world.pass(100);
            Log slowest = world.logs.get(world.logs.get(0).unacked.isEmpty() ? 1 : 0);
            if (!slowest.unacked.isEmpty()) {
                world.acknowledge(world.logs.indexOf(slowest), slowest.unacked.first());
            }
        }

        assertThat(world.logs.get(0).delivered).hasSizeGreaterThan(150);
        assertThat(world.logs.get(1).delivered).hasSizeGreaterThan(150);
    }

    @Test
    void shouldCommitTheEndAtWhichItStartsButReadAnAddedPartitionFromItsBeginning() {
        MemberWorld world = new MemberWorld(1, ConsumeRequest.newBuilder().setFromEnd(true), 1);
        world.checksOffsets = false;
        world.append(0, 5, 0);
        world.append(1, 2, 0);

        world.pass(2_000);

        assertThat(world.logs.get(0).delivered).isEmpty();
        assertThat(world.logs.get(0).committed).isEqualTo(5);
        assertThat(world.logs.get(1).delivered).containsExactly(0L, 1L);
    }

    @Test
    void shouldSkipDeletedRecordsOnRequestAndContinueAtTheEndAfterAnOffsetBeyondIt() {
        MemberWorld world = world(ConsumeRequest.newBuilder().setFromEnd(true).setSkipDeleted(true));
        world.checksOffsets = false;
        world.append(0, 5, 0);
        world.append(1, 5, 0);
        world.logs.get(0).committed = 1;
        world.logs.get(0).start = 3;
        world.logs.get(1).committed = 99;

        world.pass(2_000);

        assertThat(world.logs.get(0).delivered).containsExactly(3L, 4L);
        assertThat(world.logs.get(1).delivered).isEmpty();
        assertThat(world.logs.get(1).committed).isEqualTo(5);
    }

    @Test
    void shouldRewindToWhereATruncatedLogDiverges() {
        MemberWorld world = world(ConsumeRequest.newBuilder().setMaxUnackedRecords(100));
        world.checksOffsets = false;
        world.target = Set.of(0);
        world.append(0, 3, 0);
        world.pass(1_000);
        world.acknowledgeAll();

        world.nextReadError = ErrorReasons.error(ErrorReason.ERROR_REASON_LOG_TRUNCATED, "diverged").toBuilder()
                .putMetadata(ReadHandle.END_OFFSET, "1")
                .build();
        world.pass(1_000);

        assertThat(world.logs.get(0).delivered).containsExactly(0L, 1L, 2L, 1L, 2L);
    }

    @Test
    void shouldStateTheCommittedLeaderEpochUntilItTurnsOutToBeForeign() {
        MemberWorld world = world(ConsumeRequest.newBuilder());
        world.checksOffsets = false;
        world.target = Set.of(0);
        world.append(0, 3, 0);
        world.logs.get(0).committed = 2;
        world.logs.get(0).committedEpoch = MemberWorld.FOREIGN_EPOCH + 1;

        world.pass(4_000);
        assertThat(world.reads).isNotEmpty().allMatch(read -> read.getLastReadEpoch() > MemberWorld.FOREIGN_EPOCH);
        world.pass(4_000);

        assertThat(world.logs.get(0).delivered).containsExactly(2L);
    }

    @Test
    void shouldApplyNeitherAnOffsetNorAnAcknowledgementOfADeletedTopicToItsSuccessor() {
        MemberWorld world = world(ConsumeRequest.newBuilder().setMaxUnackedRecords(100));
        world.checksOffsets = false;
        Log log = world.logs.get(0);
        world.append(0, 5, 0);
        world.pass(1_000);
        ConsumeAck old = world.inbox.remove().getAck();
        world.acknowledgeAll();
        world.pass(1_000);
        log.delivered.clear();

        world.topicId = ByteString.copyFromUtf8("recreated");
        world.pass(4_000);
        world.offsetsTopicId = world.topicId;
        log.committed = 0;
        world.pass(2_000);
        world.handle(() ->
                world.member.request(ConsumeRequest.newBuilder().setAck(old).build()));
        world.pass(1_000);

        assertThat(log.delivered).containsExactly(0L, 1L, 2L, 3L, 4L);
        assertThat(log.committed).isZero();
    }

    @Test
    void shouldRefuseAnAcknowledgementOfARecordThatWasNotDelivered() {
        MemberWorld world = worldWithTenUnackedRecords();
        world.checksOffsets = false;

        world.acknowledge(0, 10);
        world.pass(1_000);

        assertThat(world.endError.getMessage()).contains("has offset 10, but only the offsets below 10 were delivered");
        assertThat(world.logs.get(0).committed).isZero();
    }

    @Test
    void shouldEndTheStreamWhenTheGroupHasRemovedTheMember() {
        MemberWorld world = worldWithTenUnackedRecords();

        world.heartbeatError = ErrorReasons.error(ErrorReason.ERROR_REASON_UNKNOWN_MEMBER_ID, "unknown");
        world.pass(4_000);

        assertThat(world.endError.getReason()).isEqualTo(ErrorReason.ERROR_REASON_MEMBERSHIP_LOST);
    }

    @Test
    void shouldWaitForALoadingCoordinatorButNotForever() {
        MemberWorld world = world(ConsumeRequest.newBuilder());
        world.heartbeatError = ErrorReasons.error(ErrorReason.ERROR_REASON_COORDINATOR_LOAD_IN_PROGRESS, "loading");
        world.pass(20_000);
        world.heartbeatError = null;
        world.pass(1_000);
        assertThat(world.owned).hasSize(PARTITIONS);

        world.heartbeatError = ErrorReasons.error(ErrorReason.ERROR_REASON_NOT_COORDINATOR, "no leader");
        world.pass(31_000);

        assertThat(world.endError.getReason()).isEqualTo(ErrorReason.ERROR_REASON_MEMBERSHIP_LOST);
        assertThat(world.endError.getMessage()).contains("no leader");
    }

    @Test
    void shouldNotEndNormallyWhileAcknowledgementsAreUncommitted() {
        MemberWorld world = worldWithTenUnackedRecords();

        world.faults = 1;
        world.acknowledgeAll();
        world.handle(() -> world.member.finish(null));
        world.pass(16_000);

        assertThat(world.endError.getMessage()).contains("could not be committed");
    }

    @Test
    void shouldLeaveTheGroupWhenTheNodeHasNoRoomForItsPartitions() {
        MemberWorld world = world(ConsumeRequest.newBuilder());
        world.partitionsMax = 2;

        world.pass(1_000);

        assertThat(world.hasLeft).isTrue();
        assertThat(world.endError.getReason()).isEqualTo(ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED);
    }
}
