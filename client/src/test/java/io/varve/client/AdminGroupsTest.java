// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.varve.client.errors.CoordinatorNotAvailableException;
import io.varve.client.errors.GroupIdNotFoundException;
import io.varve.client.fake.FakeCluster;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class AdminGroupsTest {
    private static final TopicPartition T0 = TopicPartition.of("t", 0);
    private FakeCluster cluster;
    private VarveClient client;
    private AdminGroups groups;

    @BeforeEach
    void start() {
        cluster = FakeCluster.start(1);
        cluster.createTopic("t", 1);
        client = VarveClient.builder()
                .bootstrap(cluster.addresses())
                .clientId("test")
                .build();
        groups = client.admin().groups();
    }

    @AfterEach
    void stop() {
        client.close();
        cluster.close();
    }

    @Test
    void shouldAlterDescribeResetAndDeleteCommittedOffsets() {
        OffsetAndMetadata beginning = new OffsetAndMetadata(0, 3, "note");
        assertThat(groups.alterOffsets("g", Map.of(T0, beginning)).join())
                .containsExactly(new ItemResult<>(T0, Optional.empty()));
        assertThat(groups.listOffsets("g").join()).containsExactly(Map.entry(T0, beginning));
        client.producer().build().sendSync(ProducerRecord.of("t", new byte[0], new byte[0]));
        GroupDescription.Position position =
                Objects.requireNonNull(groups.describe("g").join().positions().get(T0));
        assertThat(position.lag()).hasValue(1);
        assertThat(position.committed()).map(OffsetAndMetadata::offset).contains(0L);
        assertThat(groups.describe(List.of("g"), false)
                        .join()
                        .get(0)
                        .positions()
                        .values())
                .extracting(GroupDescription.Position::lag)
                .containsExactly(OptionalLong.empty());

        Map<TopicPartition, Start> next = Map.of(T0, Start.offset(1));
        OffsetResetResult moved = new OffsetResetResult(T0, OptionalLong.of(0), OptionalLong.of(1), Optional.empty());
        assertThat(groups.previewResetOffsets("g", next).join()).containsExactly(moved);
        assertThat(cluster.coordinator().committed("g", T0)).isZero();
        assertThat(groups.resetOffsets("g", next).join()).containsExactly(moved);
        assertThat(cluster.coordinator().committed("g", T0)).isEqualTo(1);

        assertThat(groups.deleteOffsets("g", List.of(T0)).join())
                .containsExactly(new ItemResult<>(T0, Optional.empty()));
        assertThat(groups.listOffsets("g").join()).isEmpty();
    }

    @Test
    void shouldListGroupsByStateAndSayWhenSomeAreMissing() {
        cluster.coordinator().commit("g", T0, 0);
        assertThat(groups.list().join().all()).containsExactly(new GroupListing("g", GroupState.EMPTY, "consumer", 0));
        assertThat(groups.list(Set.of(GroupState.STABLE)).join().all()).isEmpty();
        cluster.coordinator().moveTo(0);
        Listed<GroupListing> some = groups.list().join();
        assertThat(some.found()).hasSize(1);
        assertThatThrownBy(some::all).isInstanceOf(CoordinatorNotAvailableException.class);
    }

    @Test
    void shouldDeleteGroupsAndReportEach() {
        cluster.coordinator().commit("a", T0, 0);
        cluster.coordinator().commit("b", T0, 0);
        groups.delete("a").join();
        assertThatThrownBy(() -> groups.delete("a").join()).hasCauseInstanceOf(GroupIdNotFoundException.class);
        assertThatThrownBy(() -> groups.describe("a").join()).hasCauseInstanceOf(GroupIdNotFoundException.class);
        assertThat(groups.delete(List.of("a", "b")).join())
                .extracting(result -> result.error().isPresent())
                .containsExactly(true, false);
    }

    @Test
    void shouldRemoveMembersThatThenRejoin() {
        try (Consumer<byte[], byte[]> consumer = client.consumer().group("g").build()) {
            consumer.subscribe(List.of("t"));
            await().until(() -> !cluster.coordinator().members("g").isEmpty());
            GroupDescription described = groups.describe("g").join();
            String first = consumer.groupMetadata().memberId();
            assertThat(described.members())
                    .extracting(GroupDescription.Member::memberId)
                    .containsExactly(first);
            assertThat(groups.removeMembers("g", List.of()).join())
                    .as("none named, none removed")
                    .isEmpty();
            assertThat(groups.removeAllMembers("g").join())
                    .extracting(ItemResult::item)
                    .containsExactly(first);
            await().until(() -> cluster.coordinator()
                    .members("g")
                    .contains(consumer.groupMetadata().memberId()));
            String second = consumer.groupMetadata().memberId();
            assertThat(second).isNotEqualTo(first);
            assertThat(groups.removeMembers("g", List.of(second)).join())
                    .extracting(ItemResult::item)
                    .containsExactly(second);
        }
    }

    @Test
    void shouldRejectStartNoneAndTheUnknownState() {
        assertThatThrownBy(() -> groups.resetOffsets("g", Map.of(T0, Start.NONE)))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> groups.list(Set.of(GroupState.UNKNOWN))).isInstanceOf(IllegalArgumentException.class);
    }
}
