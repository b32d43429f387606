// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.varve.client.errors.FencedInstanceIdException;
import io.varve.client.errors.InvalidGroupIdException;
import io.varve.client.errors.InvalidRegularExpressionException;
import io.varve.client.errors.NetworkException;
import io.varve.client.errors.NoOffsetForPartitionException;
import io.varve.client.errors.UnknownMemberIdException;
import io.varve.client.errors.UnreleasedInstanceIdException;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.HeartbeatRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class GroupConsumerTest extends GroupFixture {
    GroupConsumerTest() {
        super(2);
    }

    /** Records assigned (+), revoked (-) and lost (!) partitions. */
    private static final class RecordingListener implements RebalanceListener {
        final List<String> all = new ArrayList<>();

        @Override
        public void onAssigned(Collection<TopicPartition> partitions) {
            partitions.stream().sorted((a, b) -> a.partition() - b.partition()).forEach(p -> all.add("+" + p));
        }

        @Override
        public void onRevoked(Collection<TopicPartition> partitions) {
            partitions.stream().sorted((a, b) -> a.partition() - b.partition()).forEach(p -> all.add("-" + p));
        }

        @Override
        public void onLost(Collection<TopicPartition> partitions) {
            partitions.stream().sorted((a, b) -> a.partition() - b.partition()).forEach(p -> all.add("!" + p));
        }
    }

    @Test
    void shouldResumeAtTheCommittedOffset() {
        send(0, "a", "b", "c");
        try (Consumer<String, String> c = consumer().build()) {
            c.subscribe(List.of("t"));
            assertThat(read(c, 3)).containsExactly("a", "b", "c");
            c.commit(Map.of(T0, new OffsetAndMetadata(2, 1, "note")));
            assertThat(c.committed(List.of(T0, TopicPartition.of("unread", 0))))
                    .isEqualTo(Map.of(T0, new OffsetAndMetadata(2, 1, "note")));
        }
        try (Consumer<String, String> c = consumer().build()) {
            c.subscribe(List.of("t"));
            assertThat(read(c, 1)).containsExactly("c");
            c.commit();
            send(0, "d");
            assertThat(read(c, 1)).containsExactly("d");
            c.commitAsync().join();
            assertThat(coordinator.committed("g", T0)).isEqualTo(4);
        }
        try (Consumer<String, String> c = consumer().build()) {
            c.assign(List.of(T0));
            assertThat(c.position(T0)).isEqualTo(4);
        }
    }

    @Test
    void shouldRebalancePartitionsWhenMembersJoinAndLeave() {
        send(0, "a0", "a1");
        send(1, "b0", "b1");
        RecordingListener first = new RecordingListener();
        RecordingListener second = new RecordingListener();
        Consumer<String, String> c2;
        try (Consumer<String, String> c1 = consumer().autoCommit(true).build()) {
            c1.subscribe(List.of("t"), first);
            assertThat(read(c1, 4)).containsExactlyInAnyOrder("a0", "a1", "b0", "b1");
            c2 = consumer().build();
            c2.subscribe(List.of("t"), second);
            pollUntil(c1, () -> first.all.contains("-t-1"));
            assertThat(first.all).containsExactly("+t-0", "+t-1", "-t-1");
            // The first consumer committed its polled records before the second one could start.
            pollUntil(c2, () -> second.all.contains("+t-1"));
            assertThat(c2.position(T1)).isEqualTo(2);
            assertThat(c1.assignment()).containsExactly(T0);
        }
        assertThat(first.all).containsExactly("+t-0", "+t-1", "-t-1", "-t-0");
        pollUntil(c2, () -> second.all.contains("+t-0"));
        assertThat(c2.position(T0)).isEqualTo(2);
        c2.close();
        assertThat(coordinator.members("g")).isEmpty();
    }

    @Test
    void shouldLoseNothingWhenSessionsBreakAndCoordinatorsMove() {
        RecordingListener listener = new RecordingListener();
        try (Consumer<String, String> c = consumer().build()) {
            c.subscribe(List.of("t"), listener);
            pollUntil(c, () -> listener.all.size() == 2);
            String member = c.groupMetadata().memberId();
            coordinator.breakSessions();
            coordinator.moveTo(1);
            coordinator.moveTo(0);
            coordinator.refuse(
                    ErrorReason.ERROR_REASON_COORDINATOR_LOAD_IN_PROGRESS,
                    ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE);
            coordinator.moveTo(2);
            int before = coordinator.heartbeats().size();
            pollUntil(c, () -> coordinator.heartbeats().size() > before + 5);
            send(0, "x");
            assertThat(read(c, 1)).containsExactly("x");
            c.commit();
            assertThat(c.groupMetadata().memberId()).isEqualTo(member);
            assertThat(listener.all).containsExactly("+t-0", "+t-1");
        }
    }

    @Test
    void shouldSendHeartbeatsWithoutPolls() {
        try (Consumer<String, String> c = consumer().build()) {
            c.subscribe(List.of("t"));
            int before = coordinator.heartbeats().size();
            await().until(() -> coordinator.heartbeats().size() > before + 5);
            assertThat(coordinator.members("g")).hasSize(1);
        }
    }

    @Test
    void shouldLeaveAfterMaxPollIntervalAndReportLostPartitionsAtTheNextPoll() {
        RecordingListener listener = new RecordingListener();
        try (Consumer<String, String> c =
                consumer().maxPollInterval(Duration.ofMillis(700)).build()) {
            c.subscribe(List.of("t"), listener);
            pollUntil(c, () -> listener.all.size() == 2);
            await().until(() -> coordinator.members("g").isEmpty());
            assertThatThrownBy(c::commit)
                    .isInstanceOf(UnknownMemberIdException.class)
                    .hasMessageContaining("maxPollInterval is 700 ms");
            pollUntil(c, () -> listener.all.size() == 6);
            assertThat(listener.all).containsExactly("+t-0", "+t-1", "!t-0", "!t-1", "+t-0", "+t-1");
            c.commit();
        }
    }

    @Test
    void shouldRejoinAfterItWasRemoved() {
        send(0, "a", "b");
        RecordingListener listener = new RecordingListener();
        try (Consumer<String, String> c = consumer().autoCommit(true).build()) {
            c.subscribe(List.of("t"), listener);
            read(c, 2);
            String member = c.groupMetadata().memberId();
            coordinator.expel("g", member);
            await().until(() -> !coordinator.members("g").isEmpty());
            assertThatThrownBy(() -> c.commit(Map.of(T0, OffsetAndMetadata.of(2))))
                    .isInstanceOf(UnknownMemberIdException.class)
                    .hasMessageContaining("group g: no offsets were committed");
            assertThat(coordinator.committed("g", T0)).isNotEqualTo(2);
            pollUntil(c, () -> listener.all.size() == 6);
            assertThat(listener.all).containsExactly("+t-0", "+t-1", "!t-0", "!t-1", "+t-0", "+t-1");
            assertThat(c.groupMetadata().memberId()).isNotEqualTo(member);
        }
    }

    @Test
    @Tag("slow")
    void shouldKeepReadingWhileTheCommitOfARevokedPartitionIsRetried() {
        send(0, "a");
        send(1, "b");
        RecordingListener first = new RecordingListener();
        try (Consumer<String, String> c1 = consumer().autoCommit(true).build();
                Consumer<String, String> c2 = consumer().build()) {
            c1.subscribe(List.of("t"), first);
            read(c1, 2);
            coordinator.refuseCommits(Collections.nCopies(200, ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE)
                    .toArray(ErrorReason[]::new));
            c2.subscribe(List.of("t"));
            pollUntil(c1, () -> first.all.contains("-t-1"));
            send(0, "c");
            assertThat(read(c1, 1)).containsExactly("c");
            String member = c1.groupMetadata().memberId();
            HeartbeatRequest last = coordinator.heartbeats().stream()
                    .filter(h -> h.getMemberId().equals(member) && h.hasOwned())
                    .reduce((a, b) -> b)
                    .orElseThrow();
            assertThat(last.getOwned().getTopics(0).getPartitionsList())
                    .as("nobody else may have it before the position is stored")
                    .containsExactly(0, 1);
        }
    }

    @Test
    void shouldNameGroupAndPartitionWithoutAPosition() {
        try (Consumer<String, String> c = consumer().startFrom(Start.NONE).build()) {
            c.subscribe(List.of("t"));
            assertThatThrownBy(() -> pollUntil(c, () -> false))
                    .isInstanceOf(NoOffsetForPartitionException.class)
                    .hasMessageContaining("group g")
                    .hasMessageContaining("t-");
        }
    }

    @Test
    void shouldThrowTheErrorThatPreventsJoining() {
        try (Consumer<String, String> c = consumer().group("").build()) {
            c.subscribe(List.of("t"));
            for (int i = 0; i < 2; i++) {
                assertThatThrownBy(() -> c.poll(Duration.ofSeconds(20))).isInstanceOf(InvalidGroupIdException.class);
            }
        }
        try (Consumer<String, String> c = consumer().build()) {
            c.subscribe(Pattern.compile("t(?=x)"));
            assertThatThrownBy(() -> c.poll(Duration.ofSeconds(20)))
                    .isInstanceOf(InvalidRegularExpressionException.class)
                    .hasMessageContaining("t(?=x)");
            c.subscribe(Pattern.compile("T", Pattern.CASE_INSENSITIVE));
            pollUntil(c, () -> c.assignment().size() == 2);
        }
    }

    @Test
    void shouldAllowOneMemberPerInstanceId() {
        Consumer<String, String> c1 = consumer().instanceId("pod-1").build();
        c1.subscribe(List.of("t"));
        pollUntil(c1, () -> c1.assignment().size() == 2);
        try (Consumer<String, String> c2 = consumer().instanceId("pod-1").build()) {
            c2.subscribe(List.of("t"));
            assertThatThrownBy(() -> c2.poll(Duration.ofSeconds(20)))
                    .isInstanceOf(UnreleasedInstanceIdException.class)
                    .hasMessageContaining("pod-1");
            c1.close();
            assertThat(last().getMemberEpoch()).isNotEqualTo(-1);
            pollUntil(c2, () -> c2.assignment().size() == 2);
            coordinator.refuse(ErrorReason.ERROR_REASON_FENCED_INSTANCE_ID);
            assertThatThrownBy(() -> c2.poll(Duration.ofSeconds(20))).isInstanceOf(FencedInstanceIdException.class);
            assertThat(c2.assignment()).isEmpty();
        }
    }

    private HeartbeatRequest last() {
        List<HeartbeatRequest> all = coordinator.heartbeats();
        return all.get(all.size() - 1);
    }

    @Test
    void shouldFollowNewTopicsAndSubscriptionChanges() {
        RecordingListener listener = new RecordingListener();
        try (Consumer<String, String> c = consumer().build()) {
            c.subscribe(List.of("new"), listener);
            pollUntil(c, () -> !coordinator.members("g").isEmpty());
            cluster.createTopic("new", 1);
            pollUntil(c, () -> c.assignment().equals(Set.of(TopicPartition.of("new", 0))));
            c.subscribe(List.of("t"), listener);
            pollUntil(c, () -> c.assignment().equals(Set.of(T0, T1)));
            c.unsubscribe();
            assertThat(listener.all).containsExactly("+new-0", "-new-0", "+t-0", "+t-1", "-t-0", "-t-1");
            await().until(() -> coordinator.members("g").isEmpty());
            c.assign(List.of(T0));
            assertThatThrownBy(() -> c.subscribe(List.of("t")))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("t-0");
        }
    }

    @Test
    void shouldLetAListenerUseTheConsumerAndThrow() {
        send(0, "a", "b", "c");
        List<Long> positions = new ArrayList<>();
        Consumer<String, String> c = consumer().build();
        c.subscribe(List.of("t"), new RebalanceListener() {
            @Override
            public void onAssigned(Collection<TopicPartition> partitions) {
                c.seek(T0, 2);
                assertThatThrownBy(() -> c.poll(SHORT)).hasMessageContaining("a RebalanceListener must not");
                assertThatThrownBy(c::close).hasMessageContaining("a RebalanceListener must not");
                throw new IllegalArgumentException("of the listener");
            }

            @Override
            public void onRevoked(Collection<TopicPartition> partitions) {
                positions.add(c.position(T0));
                c.commit();
            }
        });
        assertThatThrownBy(() -> pollUntil(c, () -> false)).hasMessage("of the listener");
        assertThat(read(c, 1)).containsExactly("c");
        c.close();
        assertThat(positions).containsExactly(3L);
        assertThat(coordinator.committed("g", T0)).isEqualTo(3);
    }

    @Test
    void shouldAutoCommitTheRecordsOfEarlierPolls() {
        send(0, "a", "b");
        try (Consumer<String, String> c =
                consumer().autoCommit(true).maxPollRecords(1).build()) {
            c.subscribe(List.of("t"));
            read(c, 1);
            pollUntil(c, () -> coordinator.committed("g", T0) == 2);
        }
        assertThat(coordinator.committed("g", T0)).isEqualTo(2);
    }

    @Test
    @Tag("slow")
    void shouldRetryAFailedAutoCommitWithoutNewRecords() {
        send(0, "a");
        try (Consumer<String, String> c = consumer().autoCommit(true).build()) {
            c.subscribe(List.of("t"));
            pollUntil(c, () -> coordinator.committed("g", T0) == 1 && coordinator.committed("g", T1) == 0);
            coordinator.refuseCommits(ErrorReason.ERROR_REASON_INVALID_REQUEST);
            send(0, "b");
            pollUntil(c, () -> coordinator.committed("g", T0) == 2);
        }
    }

    @Test
    void shouldRequireAGroupToSubscribeOrCommit() {
        try (Consumer<String, String> c =
                client.consumer(Serde.string(), Serde.string()).build()) {
            assertThatThrownBy(() -> c.subscribe(List.of("t")))
                    .hasMessageContaining("build the consumer with group(...)");
            assertThatThrownBy(c::commit).hasMessageContaining("build the consumer with group(...)");
        }
        assertThatThrownBy(() -> client.consumer().autoCommit(true).build()).hasMessageContaining("autoCommit");
    }

    @Test
    void shouldCloseInTimeWhenTheClusterIsDown() {
        Consumer<String, String> c = consumer().autoCommit(true).build();
        c.subscribe(List.of("t"));
        pollUntil(c, () -> c.assignment().size() == 2);
        cluster.close();
        long start = System.nanoTime();
        c.close();
        assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(Duration.ofSeconds(12));
    }

    @Test
    void shouldNameTheAddressThatCannotBeReached() {
        String address = cluster.node(1).address();
        cluster.close();
        try (VarveClient unconnected = VarveClient.builder()
                        .bootstrap(address)
                        .requestTimeout(Duration.ofMillis(300))
                        .build();
                Consumer<byte[], byte[]> c = unconnected.consumer().group("g").build()) {
            c.subscribe(List.of("t"));
            assertThatThrownBy(() -> c.poll(Duration.ofSeconds(20)))
                    .isInstanceOf(NetworkException.class)
                    .hasMessageContaining(address);
        }
    }
}
