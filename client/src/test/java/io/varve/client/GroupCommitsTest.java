// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.varve.client.errors.UnknownMemberIdException;
import io.varve.proto.v1.ErrorReason;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class GroupCommitsTest extends GroupFixture {
    GroupCommitsTest() {
        super(2);
    }

    @Test
    void shouldRepeatACommitWithThePresentEpoch() {
        try (Consumer<String, String> c = consumer().build()) {
            c.subscribe(List.of("t"));
            send(0, "a");
            read(c, 1);
            coordinator.refuseCommits(
                    ErrorReason.ERROR_REASON_STALE_MEMBER_EPOCH, ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE);
            c.commit();
            assertThat(coordinator.committed("g", T0)).isEqualTo(1);
        }
    }

    @Test
    void shouldCommitForTheTopicThatItHasReadAndNotForItsName() {
        try (Consumer<String, String> c = consumer().build()) {
            c.subscribe(List.of("t"));
            pollUntil(c, () -> c.assignment().size() == 2);
            c.commit(Map.of(T0, OffsetAndMetadata.of(0)));
        }
        try (Consumer<String, String> c = consumer().build()) {
            c.assign(List.of(T0));
            c.commit(Map.of(T0, OffsetAndMetadata.of(0)));
        }
        ByteString read = coordinator.heartbeats().stream()
                .flatMap(h -> h.getOwned().getTopicsList().stream())
                .findFirst()
                .orElseThrow()
                .getTopicId();
        // The member may also have stored the group's start, in one commit or in two.
        assertThat(coordinator.commits().stream()
                        .map(request -> request.getOffsets(0).getTopicId())
                        .distinct())
                .containsExactly(read, ByteString.EMPTY);
    }

    @Test
    void shouldCoalescePendingCommits() {
        try (Consumer<String, String> c = consumer().build()) {
            c.subscribe(List.of("t"));
            pollUntil(c, () -> c.assignment().size() == 2);
            coordinator.moveTo(0);
            List<CompletableFuture<Void>> commits = new ArrayList<>();
            for (int i = 1; i <= 1000; i++) {
                commits.add(c.commitAsync(Map.of(i % 2 == 0 ? T0 : T1, OffsetAndMetadata.of(i))));
            }
            coordinator.moveTo(2);
            commits.forEach(CompletableFuture::join);
            assertThat(coordinator.committed("g", T0)).isEqualTo(1000);
            assertThat(coordinator.committed("g", T1)).isEqualTo(999);
            assertThat(coordinator.commits()).hasSizeLessThan(100);
        }
    }

    @Test
    void shouldKeepAStoredOffsetWhenAnotherOfTheSameCommitIsRefused() {
        try (Consumer<String, String> c = consumer().build()) {
            c.subscribe(List.of("t"));
            pollUntil(c, () -> c.assignment().size() == 2);
            coordinator.moveTo(0);
            CompletableFuture<Void> first =
                    c.commitAsync(Map.of(T0, OffsetAndMetadata.of(1), T1, OffsetAndMetadata.of(1)));
            CompletableFuture<Void> second = c.commitAsync(
                    Map.of(T0, OffsetAndMetadata.of(2), T1, new OffsetAndMetadata(2, 0, "x".repeat(5000))));
            coordinator.moveTo(2);
            assertThatThrownBy(second::join).hasMessageContaining("too long");
            first.join();
            assertThat(coordinator.committed("g", T0)).isEqualTo(2);
            assertThat(coordinator.committed("g", T1)).isEqualTo(1);
        }
    }

    @Test
    @Tag("slow")
    void shouldNotRetryACommitAfterLeavingTheGroup() {
        try (Consumer<String, String> c = consumer().build()) {
            c.subscribe(List.of("t"));
            send(0, "a");
            read(c, 1);
            ErrorReason[] refusals = new ErrorReason[200];
            Arrays.fill(refusals, ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE);
            coordinator.refuseCommits(refusals);
            CompletableFuture<Void> late = c.commitAsync();
            c.unsubscribe();
            assertThatThrownBy(late::join)
                    .hasCauseInstanceOf(UnknownMemberIdException.class)
                    .hasMessageContaining("left");
            assertThat(coordinator.committed("g", T0)).as("the group's start").isZero();
        }
    }
}
