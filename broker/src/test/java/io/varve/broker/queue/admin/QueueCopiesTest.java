// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.admin;

import static io.varve.broker.fixture.Polling.soon;
import static io.varve.broker.queue.admin.AdminFixture.QUEUE;
import static io.varve.broker.queue.admin.AdminFixture.TOPIC;
import static io.varve.broker.queue.admin.AdminFixture.acknowledge;
import static io.varve.broker.queue.admin.AdminFixture.root;
import static io.varve.broker.queue.admin.AdminFixture.take;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.broker.checkpoint.GroupOffsets;
import io.varve.broker.checkpoint.NamedPartition;
import io.varve.broker.checkpoint.OffsetCheckpoint;
import io.varve.broker.checkpoint.OffsetCheckpoint.Plan;
import io.varve.broker.error.BrokerException;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.queue.QueueSession;
import io.varve.group.GroupClient;
import io.varve.group.machine.KafkaCaller;
import io.varve.metadata.image.DataLoss;
import io.varve.metadata.image.LossEstimate;
import io.varve.metadata.image.MetadataRecord.DataLossRecord;
import io.varve.metadata.image.MetadataRecord.PartitionRecord;
import io.varve.metadata.image.MetadataRecord.TopicRemoteRecord;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.RemotePrefix;
import io.varve.metadata.image.TopicRestore;
import io.varve.proto.v1.AlterQueueRequest;
import io.varve.proto.v1.AppendRequest;
import io.varve.proto.v1.LeaderView;
import io.varve.proto.v1.NewRecord;
import io.varve.queue.core.Ack;
import io.varve.queue.core.QueueCore;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Both clusters have the same 1,002 records. On the source, offset 0 is unfinished and the next 1,000 are finished. */
@Tag("slow")
class QueueCopiesTest {
    private static final NamedPartition FIRST = new NamedPartition(TOPIC, 0);

    @AutoClose
    private AdminFixture east;

    @AutoClose
    private AdminFixture west;

    private OffsetCheckpoint checkpoint = new OffsetCheckpoint(0);

    @BeforeEach
    void finishAllButTheFirst(@TempDir Path one, @TempDir Path other) {
        east = new AdminFixture(one);
        west = new AdminFixture(other);
        var records = AppendRequest.newBuilder()
                .setTopic(TOPIC)
                .setPartition(0)
                .addAllRecords(Collections.nCopies(
                        501, NewRecord.newBuilder().setValueText("job").build()));
        List.of(east, east, west, west)
                .forEach(cluster -> cluster.node
                        .plane
                        .appends()
                        .append(root(), records.build())
                        .join());
        east.create();
        work(east, 1_001, 1, 1_000);
    }

    private static void work(AdminFixture cluster, int taken, long first, long last) {
        QueueSession worker = cluster.worker();
        take(worker, taken);
        acknowledge(worker, first, last, Ack.Action.ACCEPT);
        worker.close(QueueCore.Departure.RETURNED);
        soon().until(() -> cluster.first().getWorkers() == 0);
    }

    private static GroupOffsets read(AdminFixture cluster) {
        return cluster.admin.copies().read(QUEUE).join();
    }

    private Plan plan(GroupOffsets source, AdminFixture to, long end) {
        return checkpoint.plan(read(to), source, Map.of(FIRST, new OffsetCheckpoint.End(TestDataPlane.TOPIC, end)), 0);
    }

    private String copy(GroupOffsets source, AdminFixture to, long end) {
        Plan plan = plan(source, to, end);
        assertThat(to.admin.copies().commit(plan.copy()).join()).isEmpty();
        checkpoint.done(plan, 0);
        assertThat(plan(source, to, end).copy()).as("the next checkpoint").isNull();
        return plan.skipped();
    }

    @Test
    void shouldRepeatNoFinishedJobAfterASwitchOverAndBack() {
        assertThat(copy(read(east), west, 1_002)).isEmpty();
        assertThat(west.first().getLag()).isEqualTo(2);
        work(west, 2, 1_001, 1_001);

        checkpoint = new OffsetCheckpoint(0);
        assertThat(copy(read(west), east, 1_002)).isEmpty();
        assertThat(take(east.worker(), 1)).containsExactly(0L);
        assertThat(east.first().getLag()).isEqualTo(1);
    }

    @Test
    void shouldKeepWhatLocalWorkersHaveFinished() { // X17
        copy(read(east), west, 500);
        Plan late = plan(read(east), west, 1_002);
        work(west, 503, 1_001, 1_001);

        assertThat(west.admin.copies().commit(late.copy()).join()).contains("has changed in this cluster");
        Plan next = plan(read(east), west, 1_002);
        assertThat(next.copy()).isNull();
        assertThat(next.skipped()).contains("unfinished on the source");
    }

    @Test
    void shouldReplaceItsOwnCopyAndReportAStateThatDoesNotFit() {
        copy(read(east), west, 1_002);

        assertThat(copy(read(east).within(0), west, 1_002)).contains("only a part of its state");
        assertThat(take(west.worker(), 2)).containsExactly(0L, 1L);
    }

    @Test
    void shouldKeepWorkersWaitingUntilTheRestoreIsDone() {
        restore(TopicRestore.Phase.LOADING);
        assertThatThrownBy(west::worker)
                .hasMessageContaining("is being restored")
                .matches(refusal -> BrokerException.errorOf(refusal).getRetriable());
        assertThat(copy(read(east), west, 1_002)).isEmpty();

        restore(TopicRestore.Phase.DONE);
        assertThat(take(west.worker(), 2)).containsExactly(0L, 1_001L);
    }

    private void restore(TopicRestore.Phase phase) {
        var restore = new TopicRestore(new RemotePrefix(new UUID(4, 4), 0), phase);
        west.node.image.plus(new TopicRemoteRecord(new RemotePrefix(TestDataPlane.TOPIC, 0), Optional.of(restore)));
    }

    @Test
    void shouldGiveAQueueTheBytesThatOthersDoNotNeed() {
        var states = east.admin.export(root(), List.of("a", "b", QUEUE, "z"), 60);

        assertThat(states.get(QUEUE).join().get(FIRST).progress())
                .isEqualTo(read(east).offsets().get(FIRST).progress());
    }

    @Test
    void shouldCopyADeadRecordWhileItsDeadLetterIsRefused() throws Exception {
        east.node.addTopic("dead", 2, Map.of("errors.deadletterqueue.group.enable", "true"));
        west.node.addTopic("dead", 1, Map.of("errors.deadletterqueue.group.enable", "true"));
        east.admin
                .alterQueue(
                        root(),
                        AlterQueueRequest.newBuilder()
                                .setQueue(QUEUE)
                                .putSet("errors.deadletterqueue.topic.name", "dead")
                                .build())
                .join();
        QueueSession worker = east.worker();
        take(worker, 2);
        acknowledge(worker, 0, 0, Ack.Action.REJECT);
        soon().until(() -> east.first().hasError());

        assertThat(copy(read(east), west, 1_002)).isEmpty();
        assertThat(west.first().getOpen()).as("nothing runs without a worker").isFalse();
        assertThat(west.first().getRecords().getDead()).isEqualTo(1);
        assertThat(take(west.worker(), 1)).containsExactly(1_001L);
        soon().until(() -> west.first().getRecords().getDead() == 0);
    }

    @Test
    void shouldNotTrustFinishedRecordsAfterAnUncleanElection() { // Q18
        electUncleanly(1_002);

        assertThat(copy(read(east), west, 1_002)).contains("only a part of its state");
        assertThat(west.first().getLag()).isEqualTo(1_002);
    }

    @Test
    void shouldNotCopyAStartOffsetAboveTheRecordsThatAnElectionMayHaveReplaced() { // Q24
        work(east, 2, 0, 0);
        electUncleanly(1_002);
        var notice = new DataLoss(0, 0, 1, east.first().getLeaderEpoch(), 1, new LossEstimate(501, 501, 0));
        east.node.image.plus(new DataLossRecord(TestDataPlane.TOPIC, notice));

        String skipped = copy(read(east), west, 1_002);

        assertThat(take(west.worker(), 1)).containsExactly(501L);
        assertThat(skipped).contains("only a part of its state");
    }

    @ParameterizedTest
    @CsvSource({"501, false, 501", "501, true, 501", "-1, false, 0"})
    void shouldSkipNoReplacedRecordAfterTheNoticeIsAcknowledged(
            long keptEnd, boolean hasLaterNotice, long next) { // Q24
        work(east, 2, 0, 0);
        electUncleanly(keptEnd);
        if (hasLaterNotice) {
            var notice = new DataLoss(0, 0, 1, east.first().getLeaderEpoch(), 1, new LossEstimate(900, 900, 0));
            east.node.image.plus(new DataLossRecord(TestDataPlane.TOPIC, notice));
        }

        copy(read(east), west, 1_002);

        assertThat(take(west.worker(), 1)).containsExactly(next);
    }

    @Test
    void shouldRepeatNoJobBelowTheStartOffsetIfAnElectionReplacedNone() { // Q24
        work(east, 2, 0, 0);
        electUncleanly(1_002);

        copy(read(east), west, 1_002);

        assertThat(take(west.worker(), 1)).containsExactly(1_001L);
    }

    /** @param keptEnd where the new leader says that the earlier epoch ends, or -1 if it does not know that epoch */
    private void electUncleanly(long keptEnd) {
        PartitionImage old =
                east.node.image.get().partition(TestDataPlane.TOPIC, 0).orElseThrow();
        int epoch = old.leaderEpoch() + 1;
        east.node.reelect(0);
        var view = LeaderView.newBuilder().setLogEndOffset(1_002);
        if (keptEnd >= 0) {
            view.addEpochsBuilder().setLeaderEpoch(old.leaderEpoch());
        }
        view.addEpochsBuilder().setLeaderEpoch(epoch).setStartOffset(keptEnd >= 0 ? keptEnd : 501);
        east.cluster.leaderView = view.build();
        east.node.image.plus(new PartitionRecord(
                TestDataPlane.TOPIC,
                new PartitionImage(
                        0,
                        old.assignment(),
                        old.inSync(),
                        new PartitionImage.Leadership(1, epoch),
                        2,
                        1,
                        old.durability(),
                        epoch)));
    }

    @Test
    void shouldExportTheStartOfAnAddedPartitionThatNoWorkerHasRead() { // Q20
        east.node.leader(2, 1);

        assertThat(east.admin.export(root(), List.of(QUEUE), 1_000).get(QUEUE).join())
                .containsEntry(new NamedPartition(TOPIC, 2), new GroupOffsets.Offset(0, ""));
    }

    @Test
    void shouldIgnoreShareMembersOnlyDuringARestore() {
        var join = new ShareGroupHeartbeatRequestData()
                .setGroupId(QUEUE)
                .setMemberId("early")
                .setSubscribedTopicNames(List.of(TOPIC));
        var member = new KafkaCaller(
                new GroupClient("worker", InetAddress.getLoopbackAddress(), "worker", topic -> true),
                ApiKeys.SHARE_GROUP_HEARTBEAT,
                (short) 1);
        west.cluster
                .broker
                .groups()
                .forSubscriber(root(), QUEUE, List.of(TOPIC))
                .write(QUEUE, groups -> groups.shares().heartbeat(member, join))
                .join();
        assertThat(west.admin
                        .copies()
                        .commit(plan(read(east), west, 1_002).copy())
                        .join())
                .contains("share consumer");

        restore(TopicRestore.Phase.LOADING);
        assertThat(copy(read(east).within(0), west, 1_002)).contains("only a part");
        assertThat(copy(read(east), west, 1_002)).isEmpty();
    }
}
