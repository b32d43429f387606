// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static io.varve.proto.v1.AckAction.ACK_ACTION_ACCEPT;
import static io.varve.proto.v1.AckAction.ACK_ACTION_REJECT;
import static io.varve.proto.v1.AckAction.ACK_ACTION_RELEASE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.proto.v1.AckAction;
import io.varve.proto.v1.AcknowledgeRequest;
import io.varve.proto.v1.Acknowledgement;
import io.varve.proto.v1.AcknowledgementResult;
import io.varve.proto.v1.CreateQueueRequest;
import io.varve.proto.v1.DescribeQueuesRequest;
import io.varve.proto.v1.NewRecord;
import io.varve.proto.v1.QueueDescription;
import io.varve.proto.v1.QueuePartitionDescription;
import io.varve.proto.v1.QueueServiceGrpc;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.ReceiveRequest;
import io.varve.proto.v1.ReceivedRecord;
import io.varve.proto.v1.RedriveRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A queue with three partitions on real nodes in this process. */
@SuppressWarnings("NullAway.Init")
@Tag("slow")
class QueuesOnNodesTest {
    private static final String QUEUE = "mailers";
    private static final String TOPIC = "mails";
    private static final int PARTITIONS = 3;

    @TempDir
    Path directory;

    @AutoClose
    private final VoterCluster cluster = new VoterCluster();

    private final List<TestNode> nodes = cluster.nodes;

    @Test
    void shouldKeepAcknowledgementsFailuresAndDeadLettersThroughARestart() throws Exception {
        workOn(1);
    }

    @Test
    void shouldKeepThemWhenTheCoordinatorOfThreeNodesStops() throws Exception {
        workOn(3);
    }

    private void workOn(int nodeCount) throws Exception {
        cluster.start(directory, nodeCount);
        createTopicAndQueue();
        List.of("accept", "reject", "release").forEach(this::appendToEachPartition);

        Map<String, ReceivedRecord> first = receive(3 * PARTITIONS);
        acknowledge(first, "accept", ACK_ACTION_ACCEPT);
        acknowledge(first, "reject", ACK_ACTION_REJECT);
        acknowledge(first, "release", ACK_ACTION_RELEASE);
        eventually().until(() -> lag() == PARTITIONS);
        assertThat(deadLetters()).containsExactlyInAnyOrder("reject 0", "reject 1", "reject 2");
        checkMetrics();

        if (nodeCount > 1) {
            nodes.remove(describe().getCoordinator() - 1).close();
        }
        Map<String, ReceivedRecord> second = receive(PARTITIONS);
        assertThat(second).containsOnlyKeys("release 0", "release 1", "release 2");
        assertThat(second.values()).extracting(ReceivedRecord::getDeliveryCount).containsOnly(2);

        cluster.close();
        nodes.addAll(TestNode.startFormatted(cluster.configs));
        acknowledge(second, "release", ACK_ACTION_ACCEPT); // Q8: the receipts outlive their leaders.
        eventually().until(() -> lag() == 0);
        assertThat(deadLetters()).hasSize(PARTITIONS);

        assertThat(queues().redrive(RedriveRequest.newBuilder().setQueue(QUEUE).build())
                        .getRedriven())
                .isEqualTo(PARTITIONS);
        assertThat(receive(PARTITIONS)).containsOnlyKeys("reject 0", "reject 1", "reject 2");
    }

    private static ConditionFactory eventually() {
        return await().atMost(Duration.ofSeconds(60)).pollDelay(Duration.ZERO).ignoreExceptions();
    }

    private QueueServiceGrpc.QueueServiceBlockingStub queues() {
        return QueueServiceGrpc.newBlockingStub(nodes.get(0).channel()).withDeadlineAfter(40, TimeUnit.SECONDS);
    }

    private void createTopicAndQueue() {
        nodes.get(0).create(TestNode.topic(TOPIC, PARTITIONS, nodes.size()));
        var unused = queues().createQueue(CreateQueueRequest.newBuilder()
                .setQueue(QUEUE)
                .addTopics(TOPIC)
                .putConfigs("queue.backoff.ms", "0")
                .putConfigs("share.record.lock.duration.ms", "600000")
                .build());
    }

    private void appendToEachPartition(String word) {
        for (int partition = 0; partition < PARTITIONS; partition++) {
            nodes.get(0).append(TOPIC, partition, NewRecord.newBuilder().setValueText(word + " " + partition));
        }
    }

    /** Returns this many records by their values. */
    private Map<String, ReceivedRecord> receive(int count) {
        Map<String, ReceivedRecord> received = new TreeMap<>();
        ReceiveRequest request = ReceiveRequest.newBuilder()
                .setQueue(QUEUE)
                .setTopic(TOPIC)
                .setMaxRecords(100)
                .setMaxWaitMs(1_000)
                .build();
        eventually().until(() -> {
            queues().receive(request)
                    .getRecordsList()
                    .forEach(one -> received.put(one.getRecord().getValue().toStringUtf8(), one));
            return received.size() >= count;
        });
        return received;
    }

    /** Acknowledges the records whose values begin with the word. */
    private void acknowledge(Map<String, ReceivedRecord> records, String word, AckAction action) {
        AcknowledgeRequest.Builder request = AcknowledgeRequest.newBuilder().setQueue(QUEUE);
        records.forEach((value, record) -> {
            if (value.startsWith(word)) {
                request.addAcknowledgements(Acknowledgement.newBuilder()
                        .setReceipt(record.getReceipt())
                        .setAction(action));
            }
        });
        eventually()
                .untilAsserted(
                        () -> assertThat(queues().acknowledge(request.build()).getResultsList())
                                .hasSize(PARTITIONS)
                                .noneMatch(AcknowledgementResult::hasError));
    }

    private QueueDescription describe() {
        return queues().describeQueues(
                        DescribeQueuesRequest.newBuilder().addQueues(QUEUE).build())
                .getQueues(0);
    }

    private long lag() {
        List<QueuePartitionDescription> partitions = describe().getPartitionsList();
        assertThat(partitions).hasSize(PARTITIONS).noneMatch(partition -> partition.getLag() < 0);
        return partitions.stream().mapToLong(QueuePartitionDescription::getLag).sum();
    }

    private List<String> deadLetters() {
        ReadRequest request = ReadRequest.newBuilder().setTopic("dlq." + QUEUE).build();
        return eventually().until(() -> nodes.get(0).records().read(request), any -> true).getRecordsList().stream()
                .map(record -> record.getValue().toStringUtf8())
                .toList();
    }

    private void checkMetrics() {
        eventually().untilAsserted(() -> {
            Scrapes scrapes = Scrapes.of(nodes);
            assertThat(scrapes.sum("varve_queue_deliveries_total")).isGreaterThanOrEqualTo(3 * PARTITIONS);
            assertThat(scrapes.sum("varve_queue_outcomes_total{outcome=\"copied\""))
                    .isEqualTo(PARTITIONS);
            assertThat(scrapes.sum("varve_queue_ack_seconds_count")).isPositive();
            assertThat(scrapes.sum("varve_queue_records")).isEqualTo(PARTITIONS);
            assertThat(scrapes.sum("varve_queue_oldest_seconds")).isPositive();
        });
    }
}
