// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.Uuids;
import io.varve.proto.coordinator.v1.QueueHead;
import io.varve.proto.coordinator.v1.QueueRecord;
import io.varve.proto.coordinator.v1.QueueRecordKey;
import io.varve.queue.core.Ack;
import io.varve.queue.core.Grant;
import io.varve.queue.core.QueuePartition;
import io.varve.queue.core.QueueSettings;
import io.varve.queue.core.Receipt;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Every test begins with a queue that has accepted offsets 0 and 1. */
class QueueExemptionsTest {
    private final LossyLogs logs = new LossyLogs();
    private final QueueChecks events = new QueueChecks(logs.evidence);
    private final QueuePartition queue = new QueuePartition("q", logs.data.id.topicId(), 0);
    private final QueueHead.Builder head = QueueHead.newBuilder();
    private long acquisitions;

    QueueExemptionsTest() {
        QueueSettings.Backoff backoff = new QueueSettings.Backoff(100, 400);
        events.declare("q", new QueueSettings(1_000, 3, 10, 10, backoff, null, QueueSettings.Mode.PLAIN));
        open(0);
        accept(produce());
        accept(produce());
        write(2);
    }

    @Test
    void shouldCheckAReusedOffsetOnceTheNewLeaderHasStoredItsState() {
        lose(logs.data, 1);
        open(2);
        accept(produce());
        write(2);
        assertThat(logs.fired()).isEmpty();

        acquire(1, head.getStateEpoch());

        assertThat(logs.fired()).containsExactly("I40");
    }

    @Test
    void shouldExemptADeposedCoreOnlyForTheLostOffsets() {
        long deposed = head.getStateEpoch();
        lose(logs.data, 1);
        open(2);
        write(1);
        acquire(produce(), deposed);
        assertThat(logs.fired()).isEmpty();

        acquire(0, deposed);

        assertThat(logs.fired()).containsExactly("I40");
    }

    @Test
    void shouldSeeANewRecordInheritTheStateOfALostOne() {
        lose(logs.data, 1);
        produce();
        open(2);

        write(2);

        assertThat(logs.fired()).containsExactly("I41");
    }

    @Test
    void shouldCheckTheRecordsThatFollowALossOfTheState() {
        lose(logs.shard, 1);
        open(0);
        accept(0);
        write(2);
        assertThat(logs.fired()).isEmpty();

        produce();
        write(3);

        assertThat(logs.fired()).containsExactly("I41");
    }

    @Test
    void shouldNotCompareANewLogWithAStateThatWasLostToo() {
        lose(logs.shard, 0);
        lose(logs.data, 0);
        open(0);

        accept(produce());

        assertThat(logs.fired()).isEmpty();
    }

    private int produce() {
        events.staged(logs.nextBatchId, LossyLogs.batchOf(new byte[1], new byte[1]), false);
        return logs.commit(logs.data);
    }

    private void acquire(int offset, long stateEpoch) {
        var handout = new QueueEvents.Handout(
                queue,
                List.of(logs.data.committed.at(offset)),
                List.of(new Grant.Range(offset, offset, 1)),
                new Receipt(stateEpoch, ++acquisitions));
        events.acquired(handout, 1_000, new QueueEvents.Moment(0, 0, 0, 0));
    }

    private void accept(int offset) {
        acquire(offset, head.getStateEpoch());
        events.decided(queue, offset, logs.data.committed.at(offset).batchId(), Ack.Action.ACCEPT);
    }

    private void open(long endOffset) {
        head.setStateEpoch(head.getStateEpoch() + 1).setLeaderEpoch(logs.data.uncleanEpoch());
        store(0, endOffset);
    }

    /** Stores all records below the offset as done. */
    private void write(long endOffset) {
        store(head.getSequence() + 1, endOffset);
    }

    private void store(long sequence, long endOffset) {
        QueueRecordKey key = QueueRecordKey.newBuilder()
                .setQueue("q")
                .setTopicId(Uuids.toBytes(queue.topicId()))
                .build();
        QueueRecord value = QueueRecord.newBuilder()
                .setHead(head.setSequence(sequence).setEndOffset(endOffset))
                .build();
        events.staged(logs.nextBatchId, LossyLogs.batchOf(key.toByteArray(), value.toByteArray()), true);
        events.advanced(logs.shard, logs.commit(logs.shard));
    }

    private void lose(PartitionTruth partition, int fromOffset) {
        logs.lose(partition, fromOffset);
        logs.evidence.queues.imageCommitted(logs.cluster.image);
    }
}
