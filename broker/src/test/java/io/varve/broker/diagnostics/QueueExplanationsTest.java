// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.fixture.TestImage;
import io.varve.metadata.image.GroupConfig;
import io.varve.metadata.image.GroupConfigCatalog;
import io.varve.metadata.image.MetadataRecord;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ExplainResponse;
import io.varve.proto.v1.QueueDescription;
import io.varve.proto.v1.QueuePartitionDescription;
import io.varve.proto.v1.QueueStall;
import io.varve.storage.Durability;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class QueueExplanationsTest {
    private static final long DAY_MILLIS = Duration.ofDays(1).toMillis();

    private final TestImage image = new TestImage().nodes(1).topic("mails");
    private final QueueDescription.Builder queue =
            QueueDescription.newBuilder().setQueue("mailers").setDeadLetterTopic("dlq.mailers");
    private final QueuePartitionDescription.Builder partition = queue.addPartitionsBuilder()
            .setTopic("mails")
            .setLeader(1)
            .setOpen(true)
            .setWorkers(2)
            .setLag(50)
            .setStallKeyOffset(-1)
            .setOldestAgeMs(1_000);

    @Test
    void shouldFindNothingInAQueueThatWorks() {
        partition.getTotalsBuilder().setDeliveries(1_000).setExpiredLocks(5);

        assertThat(explain().getProblemsList()).isEmpty();
        assertThat(explain().getNoticesList()).isEmpty();
        assertThat(explain().getSummary()).startsWith("queue mailers has 2 workers, 1 partition and a lag of 50");
    }

    @Test
    void shouldMissWorkersOnlyIfRecordsAreDue() {
        partition.setWorkers(0).getRecordsBuilder().setDelayed(50);
        assertThat(explain().getProblemsList()).isEmpty();

        partition.setLag(53);

        assertThat(problem("QUEUE_WITHOUT_WORKERS").getMessage()).contains("3 records wait");
    }

    @ParameterizedTest
    @CsvSource({
        "QUEUE_STALL_LOCK_LIMIT, -1, QUEUE_LOCK_LIMIT, share.partition.max.record.locks",
        "QUEUE_STALL_PENDING_LIMIT, -1, QUEUE_PENDING_LIMIT, queue.max.pending",
        "QUEUE_STALL_PENDING_LIMIT, 77, QUEUE_KEY_BLOCKED, offset 77",
        "QUEUE_STALL_NODE_LIMIT, -1, QUEUE_NODE_LIMIT, node 1"
    })
    void shouldNameTheLimitOnceForAllPartitions(QueueStall stall, long keyOffset, String reason, String text) {
        partition.setStall(stall).setStallKeyOffset(keyOffset);
        queue.addPartitions(partition.build().toBuilder().setPartition(1));

        ClusterProblem problem = problem(reason);

        assertThat(problem.getMessage() + problem.getNextStep()).contains("mails:0", text);
        assertThat(problem.getAffectedPartitions()).isEqualTo(2);
    }

    @Test
    void shouldReportLocksThatKeepExpiring() {
        partition.getTotalsBuilder().setDeliveries(30).setExpiredLocks(3);

        assertThat(problem("QUEUE_LOCKS_EXPIRING").getNextStep()).contains("share.record.lock.duration.ms");
    }

    @Test
    void shouldSayWhyTheDeadLetterTopicRefuses() {
        partition.setError(ErrorReasons.error(ErrorReason.ERROR_REASON_NOT_ENOUGH_REPLICAS, "1 replica is in sync"));
        assertThat(problem("NOT_ENOUGH_REPLICAS").getMessage()).contains("mails:0");

        partition.getRecordsBuilder().setDead(4);

        assertThat(problem("DEAD_LETTERS_NOT_COPIED").getMessage())
                .contains("4 dead records", "dlq.mailers", "1 replica is in sync");
    }

    @Test
    void shouldWarnBeforeRetentionDeletesUnfinishedRecords() {
        image.plus(new MetadataRecord.TopicRecord(
                TestImage.topicId("mails"),
                "mails",
                new TreeMap<>(Map.of("retention.ms", Long.toString(5 * DAY_MILLIS))),
                Durability.FLUSHED));
        partition.setOldestAgeMs(4 * DAY_MILLIS);
        assertThat(explain().getProblemsList()).as("retention waits by default").isEmpty();
        image.plus(new MetadataRecord.GroupConfigRecord(
                "mailers", GroupConfig.of(Map.of(GroupConfigCatalog.HOLDS_RETENTION, "false"))));
        partition.setOldestAgeMs(4 * DAY_MILLIS - 1);
        assertThat(explain().getProblemsList()).isEmpty();

        partition.setOldestAgeMs(4 * DAY_MILLIS);

        assertThat(problem("QUEUE_RETENTION_NEAR").getNextStep()).contains("varve topic alter mails");
    }

    @Test
    void shouldNoteRecordsThatWereNeverFinished() {
        partition.getTotalsBuilder().setDiscarded(2).setExpired(9);

        assertThat(explain().getNoticesList())
                .extracting(ClusterProblem::getReason)
                .containsExactly("QUEUE_RECORDS_DISCARDED", "QUEUE_RECORDS_EXPIRED");
    }

    @Test
    void shouldExplainAMissingCoordinatorInsteadOfFailing() {
        queue.setError(ErrorReasons.error(ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE, "no leader"));

        assertThat(problem("COORDINATOR_NOT_AVAILABLE").getNextStep()).contains("varve why __queue_state");
    }

    private ExplainResponse explain() {
        return QueueExplanations.of(queue.build(), image.get());
    }

    private ClusterProblem problem(String reason) {
        assertThat(explain().getProblemsList())
                .extracting(ClusterProblem::getReason)
                .containsExactly(reason);
        return explain().getProblems(0);
    }
}
