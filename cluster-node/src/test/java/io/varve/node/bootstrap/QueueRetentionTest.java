// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.varve.proto.v1.AckAction;
import io.varve.proto.v1.AcknowledgeRequest;
import io.varve.proto.v1.AcknowledgementResult;
import io.varve.proto.v1.AlterQueueRequest;
import io.varve.proto.v1.AlterTopicConfigsRequest;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.ConsumeServiceGrpc;
import io.varve.proto.v1.CreateQueueRequest;
import io.varve.proto.v1.DeleteRecordsRequest;
import io.varve.proto.v1.DescribeClusterRequest;
import io.varve.proto.v1.DescribeQueuesRequest;
import io.varve.proto.v1.ListOffsetsRequest;
import io.varve.proto.v1.NewRecord;
import io.varve.proto.v1.NewTopic;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.OffsetResult;
import io.varve.proto.v1.QueuePartitionDescription;
import io.varve.proto.v1.QueueServiceGrpc;
import io.varve.proto.v1.ReceiveRequest;
import io.varve.proto.v1.ReceivedRecord;
import io.varve.proto.v1.RecordsToDelete;
import io.varve.proto.v1.TopicConfigChange;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Retention under queues without workers, on real nodes in this process. A topic without a queue shows that retention has run. */
@SuppressWarnings("NullAway.Init")
@Tag("slow")
class QueueRetentionTest {

    private static final String OFTEN = "retention.check.interval.ms: 100";
    private static final int JOBS = 5;

    @TempDir
    Path directory;

    @AutoClose
    private final VoterCluster cluster = new VoterCluster();

    private int witnesses;

    @Test
    void shouldKeepUnfinishedJobsThroughFailoversAndRestartsAndReportThoseThatAreGivenUp() throws Exception {
        cluster.start(directory, 3, OFTEN);
        List.of("mails", "trimmed", "dropped").forEach(this::createQueueWithJobs);
        node().create(expiring("sized").putConfigs("retention.bytes", "0").putConfigs("segment.ms", "1000"));
        createQueue("sized");
        append("sized");

        awaitRetention();
        assertThat(logStart("mails")).isZero();
        assertThat(awaitNotice("QUEUE_HOLDS_RETENTION", "mails").getMessage()).contains("5 records", "queue mails");
        eventually().until(() -> metric("varve_queue_held_records{queue=\"mails\"") == JOBS);

        var trimmed = node().topics()
                .deleteRecords(DeleteRecordsRequest.newBuilder()
                        .addPartitions(
                                RecordsToDelete.newBuilder().setTopic("trimmed").setBeforeOffset(2))
                        .build());
        var altered = queues().alterQueue(AlterQueueRequest.newBuilder()
                .setQueue("dropped")
                .putSet("queue.holds.retention", "false")
                .build());
        Map.of("trimmed", 2, "dropped", JOBS, "sized", JOBS).forEach((queue, lost) -> {
            eventually().alias(queue).until(() -> describe(queue).getTotals().getExpired() == lost);
            assertThat(awaitNotice("QUEUE_RECORDS_EXPIRED", queue).getMessage()).contains(lost + " records");
        });
        eventually().until(() -> metric("varve_queue_lost_records") == 2 + 2 * JOBS);

        cluster.nodes.remove(describe("mails").getLeader() - 1).close();
        awaitRetention();
        cluster.close();
        cluster.nodes.addAll(TestNode.startFormatted(cluster.configs));
        awaitRetention();

        List<ReceivedRecord> jobs = receive("mails");
        acknowledge("mails", jobs.subList(0, 2));
        acknowledge("mails", jobs.subList(3, JOBS));
        eventually().until(() -> logStart("mails") == 2);
        awaitRetention();
        assertThat(logStart("mails")).as("the job in flight stays").isEqualTo(2);
        acknowledge("mails", jobs.subList(2, 3));
        eventually().until(() -> logStart("mails") == JOBS);
        assertThat(describe("mails").getTotals().getExpired()).isZero();
        eventually().until(() -> notice("QUEUE_HOLDS_RETENTION", "mails").isEmpty());
    }

    @Test
    void shouldRefuseWritesOnlyToTheHeldTopicWhileADiskIsNearlyFullAndLetWorkersDrainIt() throws Exception {
        cluster.nodes.add(
                TestNode.start(directory, OFTEN, "disk.watermark.soft.bytes: 1024TiB", "disk.watermark.hard.bytes: 0"));
        node().create(TestNode.topic("plain", 1, 1));
        node().create(TestNode.topic("mails", 1, 1));
        createQueue("mails");
        append("mails");
        var altered = node().configs()
                .alterTopicConfigs(AlterTopicConfigsRequest.newBuilder()
                        .addChanges(
                                TopicConfigChange.newBuilder().setTopic("mails").putSet("retention.ms", "1000"))
                        .build());

        assertThat(awaitNotice("QUEUE_BLOCKS_WRITES", "mails").getNextStep()).contains("varve queue delete mails");
        assertThatThrownBy(() -> node().append("mails", 0, NewRecord.newBuilder()))
                .hasMessageContaining("queue mails");
        assertThat(tryAppend("mails")).isEqualTo("DISK_FULL");
        assertThat(tryAppend("plain")).isEqualTo("ok");

        acknowledge("mails", receive("mails"));
        eventually().until(() -> tryAppend("mails").equals("ok"));
    }

    @Test
    void shouldNameAQueueWhoseJobsHaveWaitedForADayLongBeforeTheyExpire() throws Exception {
        cluster.nodes.add(TestNode.start(directory));
        for (int hours : List.of(23, 25)) {
            String name = "after" + hours;
            node().create(TestNode.topic(name, 1, 1));
            createQueue(name);
            node().append(
                            name,
                            0,
                            NewRecord.newBuilder()
                                    .setTimestampMs(System.currentTimeMillis()
                                            - Duration.ofHours(hours).toMillis()));
        }

        assertThat(awaitNotice("QUEUE_WITHOUT_WORKERS", "after25").getMessage()).contains("topic after25");
        assertThat(notice("QUEUE_WITHOUT_WORKERS", "after23")).isEmpty();
    }

    private static ConditionFactory eventually() {
        return await().atMost(Duration.ofSeconds(90)).pollDelay(Duration.ZERO).ignoreExceptions();
    }

    private TestNode node() {
        return cluster.nodes.get(0);
    }

    private QueueServiceGrpc.QueueServiceBlockingStub queues() {
        return QueueServiceGrpc.newBlockingStub(node().channel()).withDeadlineAfter(40, TimeUnit.SECONDS);
    }

    private NewTopic.Builder expiring(String name) {
        return TestNode.topic(name, 1, cluster.nodes.size()).putConfigs("retention.ms", "1000");
    }

    /** A queue has the name of its topic. */
    private void createQueue(String name) {
        var unused = eventually()
                .until(
                        () -> queues().createQueue(CreateQueueRequest.newBuilder()
                                .setQueue(name)
                                .addTopics(name)
                                .putConfigs("share.record.lock.duration.ms", "600000")
                                .build()),
                        any -> true);
    }

    private void createQueueWithJobs(String name) {
        node().create(expiring(name));
        createQueue(name);
        append(name);
    }

    private void append(String topic) {
        for (int i = 0; i < JOBS; i++) {
            eventually().until(() -> tryAppend(topic).equals("ok"));
        }
    }

    private String tryAppend(String topic) {
        return TestNode.outcome(
                () -> node().append(topic, 0, NewRecord.newBuilder().setValueText("job")));
    }

    /** Waits until every node has expired a record that is younger than all jobs. */
    private void awaitRetention() {
        String topic = "witness" + witnesses++;
        int partitions = cluster.nodes.size();
        eventually()
                .until(() -> !node().tryCreate(expiring(topic).setPartitions(partitions))
                        .hasError());
        IntStream.range(0, partitions).forEach(partition -> {
            eventually().until(() -> node().append(topic, partition, NewRecord.newBuilder()) >= 0);
            eventually().until(() -> logStart(topic, partition) > 0);
        });
    }

    private long logStart(String topic) {
        return eventually().until(() -> logStart(topic, 0), start -> start >= 0);
    }

    private long logStart(String topic, int partition) {
        var query =
                OffsetQuery.newBuilder().setTopic(topic).setPartition(partition).setBeginning(true);
        OffsetResult result = ConsumeServiceGrpc.newBlockingStub(node().channel())
                .withDeadlineAfter(20, TimeUnit.SECONDS)
                .listOffsets(ListOffsetsRequest.newBuilder()
                        .setForward(true)
                        .addQueries(query)
                        .build())
                .getResults(0);
        return result.hasError() ? -1 : result.getOffset();
    }

    private QueuePartitionDescription describe(String queue) {
        return queues().describeQueues(
                        DescribeQueuesRequest.newBuilder().addQueues(queue).build())
                .getQueues(0)
                .getPartitions(0);
    }

    private List<ReceivedRecord> receive(String queue) {
        List<ReceivedRecord> received = new ArrayList<>();
        var request = ReceiveRequest.newBuilder()
                .setQueue(queue)
                .setTopic(queue)
                .setMaxRecords(JOBS)
                .setMaxWaitMs(1_000);
        eventually()
                .until(() ->
                        received.addAll(queues().receive(request.build()).getRecordsList()) && received.size() >= JOBS);
        return received;
    }

    private void acknowledge(String queue, List<ReceivedRecord> records) {
        var request = AcknowledgeRequest.newBuilder().setQueue(queue);
        records.forEach(one -> request.addAcknowledgementsBuilder()
                .setReceipt(one.getReceipt())
                .setAction(AckAction.ACK_ACTION_ACCEPT));
        eventually()
                .until(() -> queues().acknowledge(request.build()).getResultsList().stream()
                        .noneMatch(AcknowledgementResult::hasError));
    }

    private Optional<ClusterProblem> notice(String reason, String queue) {
        return node().cluster().describeCluster(DescribeClusterRequest.getDefaultInstance()).getNoticesList().stream()
                .filter(one ->
                        one.getReason().equals(reason) && one.getSubject().equals("queue=" + queue))
                .findFirst();
    }

    private ClusterProblem awaitNotice(String reason, String queue) {
        return eventually()
                .until(() -> notice(reason, queue), Optional::isPresent)
                .orElseThrow();
    }

    private double metric(String prefix) throws Exception {
        return Scrapes.of(cluster.nodes).sum(prefix);
    }
}
