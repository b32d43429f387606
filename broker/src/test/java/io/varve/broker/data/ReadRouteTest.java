// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.fixture.TestImage;
import io.varve.replication.ReadRequest;
import io.varve.storage.LogId;
import java.util.List;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

/** P56. Node 1 leads, and node 4 is out of sync. */
class ReadRouteTest {
    private static final long SECOND = 1_000_000_000L;

    private static final LogId ID = new LogId(TestImage.topicId("t"), 0);

    private final TestImage image = new TestImage()
            .nodes(1, 2, 3, 4, 5)
            .rack(1, "a")
            .rack(2, "b")
            .rack(4, "d")
            .rack(5, "a")
            .topic("t")
            .partition("t", 1, List.of(1, 2, 3, 4, 5), List.of(1, 2, 3, 5));
    private final Semaphore entries = new Semaphore(1);
    private final Redirects redirects = new Redirects(entries);

    private ReadRoute route(ReplicaSelector selector, String rack, boolean followsRedirects) {
        return new ReadRoute(
                new PartitionLookup(1, (topic, partition) -> null, image, selector),
                redirects,
                ID,
                new ConsumerRack(rack, followsRedirects),
                new ReadRequest(0, 0, 1, 1));
    }

    private static int select(ReadRoute route) {
        return route.selectFollower(0, node -> true, System.nanoTime());
    }

    @Test
    void shouldRedirectOnlyToAnInSyncFollowerThatIsNearerThanTheLeader() {
        for (String rack : List.of("", "a", "c", "d", "elsewhere")) {
            assertThat(select(route(ReplicaSelector.RACK, rack, true))).as(rack).isZero();
        }
        assertThat(select(route(ReplicaSelector.RACK, "b", true))).isEqualTo(2);
    }

    @Test
    void shouldRedirectOnlyIfNodeAndClientHaveOptedIn() {
        assertThat(select(route(ReplicaSelector.LEADER, "b", true))).isZero();
        assertThat(select(route(ReplicaSelector.RACK, "b", false))).isZero();
        assertThat(route(ReplicaSelector.RACK, "a", false).request().allowsFollower())
                .isFalse();
    }

    @Test
    void shouldRedirectARunningReaderWhenTheFollowerIsBack() {
        ReadRoute route = route(ReplicaSelector.RACK, "b", true);
        long now = System.nanoTime();
        assertThat(route.selectFollower(0, node -> false, now)).isZero();
        assertThat(route.selectFollower(9, node -> true, now + SECOND)).isEqualTo(2);
    }

    @Test
    void shouldServeAConsumerThatReturnsWithoutProgressForLongerEachTime() {
        for (long seconds : List.of(2, 4, 8, 16, 32, 60, 60)) {
            redirects.add(ID, 7);
            assertThat(redirects.onRead(ID, 7, 0)).isEqualTo(seconds * SECOND);
            assertThat(redirects.onRead(ID, 3, SECOND)).as("after a seek").isEqualTo(seconds * SECOND);
        }
        redirects.add(ID, 7);
        assertThat(redirects.onRead(ID, 8, 0)).as("after progress").isZero();
    }

    @Test
    void shouldKeepServingWhileTheNodeCannotRememberAnotherRedirect() {
        Redirects other = new Redirects(entries);
        other.add(ID, 0);
        assertThat(select(route(ReplicaSelector.RACK, "b", true))).isZero();
        other.close();
        assertThat(select(route(ReplicaSelector.RACK, "b", true))).isEqualTo(2);
    }

    @Test
    void shouldServeAsAFollowerOnlyIfTheNodeHasOptedIn() {
        assertThat(route(ReplicaSelector.LEADER, "a", true).request().allowsFollower())
                .isFalse();
        assertThat(route(ReplicaSelector.RACK, "a", true).request().allowsFollower())
                .isTrue();
    }
}
