// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import static io.varve.simulation.node.ScriptedCluster.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.RecordHeader;
import io.varve.replication.AckLevel;
import io.varve.replication.Append;
import io.varve.simulation.check.BatchId;
import io.varve.simulation.check.Sending;
import io.varve.simulation.client.ClientAnswer;
import io.varve.simulation.client.ClientRequest;
import io.varve.simulation.client.SimKeys;
import io.varve.storage.LogId;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Conditions on keys in schedules that random faults seldom produce. */
class ScriptedKeysTest {
    private static final long TIMEOUT_NANOS = 10_000_000_000L;

    private final ScriptedCluster cluster = new ScriptedCluster();
    private final LogId orders = cluster.log(TOPIC);
    private long nextValue;

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void shouldRefuseAPositionFromBeforeARecordThatTheNewLeaderHasNotSeen() {
        List<RecordHeader> empty = SimKeys.condition(0, 0);
        assertThat(cluster.call(TOPIC, write(1, empty))).isInstanceOf(ClientAnswer.Stored.class);
        cluster.changeLeader(TOPIC);

        assertThat(reason(cluster.call(TOPIC, write(1, empty))))
                .as("T33: the second record")
                .isEqualTo("KEY_CONFLICT");
    }

    @Test
    void shouldRefuseAConditionBehindARecordOfItsKeyInTheSameBatch() {
        ClientAnswer answer = cluster.call(TOPIC, write(2, SimKeys.condition(0, 0)));

        assertThat(reason(answer)).as("T35: two records with one position").isEqualTo("KEY_CONFLICT");
    }

    @Test
    void shouldRefuseOnlyWhenTheConflictingRecordIsCommitted() {
        List<ClientAnswer> winner = cluster.send(TOPIC, write(1, SimKeys.condition(0, 0)));
        ClientAnswer loser = cluster.call(TOPIC, write(1, SimKeys.condition(0, 0)));

        assertThat(reason(loser)).isEqualTo("KEY_CONFLICT");
        assertThat(latest().offset()).as("T36: the end when it is refused").isOne();
        assertThat(cluster.await(winner)).isInstanceOf(ClientAnswer.Stored.class);
    }

    @Test
    void shouldRefuseAPositionInAnotherHistoryOfTheLog() {
        int lostEpoch = latest().leaderEpoch();
        cluster.changeLeader(TOPIC);
        cluster.call(TOPIC, write(1, List.of()));

        ClientAnswer lost = cluster.call(TOPIC, write(1, SimKeys.condition(1, lostEpoch)));
        ClientAnswer current = cluster.call(TOPIC, write(1, SimKeys.condition(1, latest().leaderEpoch())));

        assertThat(reason(lost)).as("T38: the same offset in an earlier epoch").isEqualTo("KEY_CONFLICT");
        assertThat(current).isInstanceOf(ClientAnswer.Stored.class);
    }

    /** Returns a batch of a new producer, whose records have one key and the same headers. */
    private ClientRequest write(int count, List<RecordHeader> headers) {
        long producerId = 900 + nextValue;
        Sending sending = new Sending(1, nextValue, count, AckLevel.ALL, producerId, (short) 0, 0, false);
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, 1 << 10);
        for (int i = 0; i < count; i++) {
            builder.tryAppend(cluster.nowMillis(), SimKeys.key(0), new byte[] {(byte) nextValue++}, headers);
        }
        ByteBuffer batch = builder.build(producerId, (short) 0, 0);
        cluster.world.checker().sent(orders, BatchId.of(batch, 0), sending);
        cluster.events.keysSent(BatchId.of(batch, 0), SimKeys.of(batch, 1));
        return new ClientRequest.Produce(orders.topicId(), 0, Append.ANY_EPOCH, AckLevel.ALL, TIMEOUT_NANOS, batch);
    }

    private ClientAnswer.LatestOffset latest() {
        return (ClientAnswer.LatestOffset)
                cluster.call(TOPIC, new ClientRequest.Latest(orders.topicId(), 0, Append.ANY_EPOCH));
    }

    private static String reason(ClientAnswer answer) {
        return answer instanceof ClientAnswer.Refused refused ? refused.error().reason() : "";
    }
}
