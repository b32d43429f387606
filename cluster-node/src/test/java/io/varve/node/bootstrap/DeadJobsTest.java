// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static io.varve.proto.v1.AckAction.ACK_ACTION_REJECT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.varve.proto.v1.AcknowledgeRequest;
import io.varve.proto.v1.Acknowledgement;
import io.varve.proto.v1.AcknowledgementResult;
import io.varve.proto.v1.ConsumeServiceGrpc;
import io.varve.proto.v1.DeleteRecordsRequest;
import io.varve.proto.v1.DescribeQueuesRequest;
import io.varve.proto.v1.ListOffsetsRequest;
import io.varve.proto.v1.NewRecord;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.PartitionCapServiceGrpc;
import io.varve.proto.v1.QueueDescription;
import io.varve.proto.v1.QueueServiceGrpc;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.ReceiveRequest;
import io.varve.proto.v1.ReceivedRecord;
import io.varve.proto.v1.RecordsToDelete;
import io.varve.proto.v1.RedriveRequest;
import io.varve.proto.v1.RemoveDeadLettersRequest;
import io.varve.proto.v1.SetPartitionCapRequest;
import io.varve.proto.v1.StoredRecord;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Queues that a worker has created keep their dead jobs, on a real node in this process (Q11, Q25, Q26). */
@SuppressWarnings("NullAway.Init")
@Tag("slow")
class DeadJobsTest {
    private static TestNode node;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        node = TestNode.start(directory, "retention.check.interval.ms: 100");
    }

    @AfterAll
    static void stop() throws Exception {
        node.close();
    }

    @Test
    void shouldRedriveAJobAsLargeAsItsTopicAllowsAfterItsOriginalIsGone() {
        node.create(TestNode.topic("large", 1, 1));
        byte[] value = new byte[(1 << 20) - 80];
        new Random(1).nextBytes(value);
        node.append("large", 0, NewRecord.newBuilder().setValueBytes(ByteString.copyFrom(value)));
        reject("two words", "large");
        String topic = describe("two words").getDeadLetterTopic();
        eventually().until(() -> records(topic).size() == 1);
        node.topics()
                .deleteRecords(DeleteRecordsRequest.newBuilder()
                        .addPartitions(
                                RecordsToDelete.newBuilder().setTopic("large").setBeforeOffset(1))
                        .build());

        var redrive = queues().redrive(
                        RedriveRequest.newBuilder().setQueue("two words").build());

        assertThat(redrive.getProduced()).isEqualTo(1);
        assertThat(receive("two words", "large").getRecord().getValue().toByteArray())
                .isEqualTo(value);
    }

    @Test
    void shouldKeepADeadLetterBeyondRetentionUntilItIsRemoved() {
        for (String name : List.of("dlq.keepers", "control")) {
            node.create(TestNode.topic(name, 1, 1)
                    .putConfigs("retention.ms", "1")
                    .putConfigs("errors.deadletterqueue.group.enable", Boolean.toString(name.startsWith("dlq"))));
        }
        node.create(TestNode.topic("kept", 1, 1));
        node.append("kept", 0, NewRecord.newBuilder().setValueText("job"));
        reject("keepers", "kept");
        eventually().until(() -> describe("keepers").getPartitions(0).getLag() == 0);

        for (int pass = 0; pass < 2; pass++) { // The second begins after the dead letter is old enough.
            node.append("control", 0, NewRecord.newBuilder().setValueText("expires"));
            eventually().until(() -> records("control").isEmpty());
        }

        assertThat(records("dlq.keepers")).hasSize(1);
        assertThat(queues().removeDeadLetters(RemoveDeadLettersRequest.newBuilder()
                                .setQueue("keepers")
                                .build())
                        .getRemoved())
                .isEqualTo(1);
        assertThat(records("dlq.keepers")).isEmpty();
    }

    @Test
    void shouldLetADeadJobWaitWhileTheCapOfItsTenantIsReached() {
        node.create(TestNode.topic("team.jobs", 1, 1));
        cap(1);
        node.append("team.jobs", 0, NewRecord.newBuilder().setValueText("job"));

        reject("workers", "team.jobs");

        eventually()
                .until(() -> describe("workers")
                        .getPartitions(0)
                        .getError()
                        .getMessage()
                        .contains("its cap is 1"));
        assertThat(describe("workers").getPartitions(0).getRecords().getDead()).isEqualTo(1);
        assertThat(queues().redrive(
                                RedriveRequest.newBuilder().setQueue("workers").build())
                        .getRedriven())
                .isZero();
        cap(2);
        eventually().until(() -> records("dlq.workers").size() == 1);
        assertThat(node.tryCreate(TestNode.topic("team.more", 1, 1)).getError().getMessage())
                .contains("would be 3");
    }

    private static void cap(int partitions) {
        PartitionCapServiceGrpc.newBlockingStub(node.channel())
                .setPartitionCap(SetPartitionCapRequest.newBuilder()
                        .setPrefix("team.")
                        .setMaxPartitions(partitions)
                        .build());
    }

    private static void reject(String queue, String topic) {
        var rejection = Acknowledgement.newBuilder()
                .setReceipt(receive(queue, topic).getReceipt())
                .setAction(ACK_ACTION_REJECT);
        assertThat(queues().acknowledge(AcknowledgeRequest.newBuilder()
                                .setQueue(queue)
                                .addAcknowledgements(rejection)
                                .build())
                        .getResultsList())
                .noneMatch(AcknowledgementResult::hasError);
    }

    private static ReceivedRecord receive(String queue, String topic) {
        var request = ReceiveRequest.newBuilder()
                .setQueue(queue)
                .setTopic(topic)
                .setMaxRecords(1)
                .setMaxWaitMs(1_000)
                .build();
        return eventually()
                .until(() -> queues().receive(request).getRecordsList(), found -> !found.isEmpty())
                .get(0);
    }

    private static List<StoredRecord> records(String topic) {
        var query = OffsetQuery.newBuilder().setTopic(topic).setBeginning(true);
        long start = ConsumeServiceGrpc.newBlockingStub(node.channel())
                .listOffsets(ListOffsetsRequest.newBuilder().addQueries(query).build())
                .getResults(0)
                .getOffset();
        return node.records()
                .read(ReadRequest.newBuilder().setTopic(topic).setOffset(start).build())
                .getRecordsList();
    }

    private static QueueDescription describe(String queue) {
        return queues().describeQueues(
                        DescribeQueuesRequest.newBuilder().addQueues(queue).build())
                .getQueues(0);
    }

    private static QueueServiceGrpc.QueueServiceBlockingStub queues() {
        return QueueServiceGrpc.newBlockingStub(node.channel()).withDeadlineAfter(40, TimeUnit.SECONDS);
    }

    private static ConditionFactory eventually() {
        return await().atMost(Duration.ofSeconds(60)).pollDelay(Duration.ZERO).ignoreExceptions();
    }
}
