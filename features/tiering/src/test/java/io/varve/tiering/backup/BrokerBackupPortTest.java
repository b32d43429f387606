// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import static io.varve.broker.fixture.Polling.soon;
import static io.varve.metadata.image.GroupConfigCatalog.DEAD_LETTER_TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.checkpoint.GroupOffsets;
import io.varve.broker.checkpoint.NamedPartition;
import io.varve.broker.checkpoint.OffsetCopy;
import io.varve.broker.data.MemoryBudget;
import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.metadata.Controller;
import io.varve.tiering.check.ClusterUploads;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The port over real partitions and the real coordinators of groups and queues. */
@Tag("slow")
class BrokerBackupPortTest {
    private static final NamedPartition ORDERS = new NamedPartition(TestDataPlane.NAME, 0);

    @Test
    void shouldReadBackTheOffsetsThatItGaveAGroupAndAQueueOfANewCluster(@TempDir Path directory) {
        try (TestDataPlane data = new TestDataPlane(directory);
                TestBroker node = new TestBroker(data)) {
            data.fill(0, 10, 100);
            data.image.node(2, true); // Node 1 then coordinates every group.
            var controller = new Controller(
                    command -> CompletableFuture.completedFuture(data.image.apply(command)),
                    data.image,
                    UUID::randomUUID);
            var port = new BrokerBackupPort(node.broker, controller, data.plane.writer(), () -> true, noUploads(node));
            assertThat(port.readAllGroups(Set.of(ORDERS.topic())).join()).isEmpty();

            soon().until(() -> port.readGroup("billing", false).join().problem().isEmpty());
            soon().until(() ->
                    port.commit(copy("billing", false, 4, Map.of())).join().isEmpty());
            soon().until(() -> port.commit(
                            copy("jobs", true, 6, Map.of("queue.order", "key", DEAD_LETTER_TOPIC, "dlq.jobs")))
                    .join()
                    .isEmpty());

            List<GroupOffsets> groups = soon().ignoreExceptions()
                    .until(() -> port.readAllGroups(Set.of(ORDERS.topic())).join(), found -> true);
            assertThat(groups)
                    .extracting(group -> group.offsets().get(ORDERS).offset())
                    .containsExactly(4L, 6L);
            assertThat(groups.get(1).configs())
                    .containsEntry("queue.order", "key")
                    .containsEntry(DEAD_LETTER_TOPIC, "dlq.jobs");
            assertThat(port.image().topic("dlq.jobs").orElseThrow().acceptsDeadLetters())
                    .isTrue();
            assertThat(port.readAllGroups(Set.of("other")).join()).isEmpty();
            assertThat(port.readConsumerGroups(Set.of(ORDERS.topic())).join()).containsExactly(groups.get(0));
        }
    }

    @Test
    void shouldChargeTheReadBudgetUntilTheRelease() {
        try (TestBroker node = new TestBroker()) {
            var controller = new Controller(command -> new CompletableFuture<>(), node.image, UUID::randomUUID);
            var port = new BrokerBackupPort(
                    node.broker, controller, node.broker.data().writer(), () -> true, noUploads(node));
            MemoryBudget budget = node.broker.data().budget(MemoryBudget.Kind.READ);

            Runnable release = port.charge(1000);
            assertThat(budget.usedBytes()).isEqualTo(1000);

            release.run();
            assertThat(budget.usedBytes()).isZero();
        }
    }

    private static OffsetCopy copy(String group, boolean isQueue, long offset, Map<String, String> configs) {
        return new OffsetCopy(
                group,
                isQueue,
                List.of(new OffsetCopy.Change(ORDERS, TestDataPlane.TOPIC, GroupOffsets.NONE, offset, "")),
                new TreeMap<>(configs));
    }

    private static ClusterUploads noUploads(TestBroker node) {
        return new ClusterUploads(node.broker.data().router(), request -> new CompletableFuture<>());
    }
}
