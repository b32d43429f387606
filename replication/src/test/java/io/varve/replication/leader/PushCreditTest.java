// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.replication.ReplicaSettings;
import io.varve.replication.port.PushBudget;
import io.varve.replication.port.ReplicationCounters.Reader;
import io.varve.replication.protocol.PeerStream;
import io.varve.storage.Durability;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** P58. Node 2 is in the ISR, and node 3 lacks four records that are only on the disk. */
class PushCreditTest {
    private final LeaderStage stage = new LeaderStage();
    private final PushBudget catchUp = stage.push().catchUp();

    @AfterEach
    void aLeaderThatStopsReturnsAllCredit() {
        stage.close();
        assertThat(catchUp.usedBytes() + stage.push().live().usedBytes()).isZero();
        assertThat(catchUp.waiting()).isZero();
    }

    private void lead() {
        stage.log.preload(1, 4);
        stage.log.tailStart = 4;
        stage.lead(List.of(1, 2)).links(2, 3);
    }

    private void beginCatchUp() {
        lead();
        stage.streams(2, 4).streams(3, 0).streams(3, 0); // The second session is on the catch-up stream.
    }

    @Test
    void nothingIsReadUntilThereIsCreditWhileTheIsrIsServed() {
        var others = catchUp.open(3, () -> {});
        others.acquire(catchUp.limitBytes(), catchUp.limitBytes());
        beginCatchUp();
        stage.append(1);
        assertThat(stage.log.completions).isEmpty();
        assertThat(stage.said).anyMatch(line -> line.startsWith("2 DATA Append"));

        others.hold(0, false);
        stage.turn();
        stage.completeRead();

        assertThat(stage.said).anyMatch(line -> line.startsWith("3 CATCH_UP Append"));
    }

    @Test
    void creditIsHeldFromTheReadUntilTheAcknowledgement() {
        beginCatchUp();
        assertThat(catchUp.usedBytes()).isEqualTo(LeaderSettings.DEFAULT.appendBytesMax());
        stage.completeRead();
        assertThat(catchUp.usedBytes()).isPositive().isEqualTo(stage.view(3).inFlightBytes());
        stage.ack(3, 4);
        assertThat(catchUp.usedBytes()).isZero();
    }

    @Test
    void aReadReservesTheLargestBatchOfItsTopic() {
        lead();
        stage.leader.configure(new ReplicaSettings(1, Durability.FLUSHED, false, 8 << 20, 1 << 26));
        stage.streams(3, 0).streams(3, 0);
        assertThat(catchUp.usedBytes()).isEqualTo(8 << 20);
    }

    @Test
    void aLinkThatBreaksReturnsItsCredit() {
        beginCatchUp();
        stage.completeRead();
        stage.unplug(3);
        assertThat(catchUp.usedBytes()).isZero();
    }

    @Test
    void aFollowerThatReachesTheTailCacheContinuesWithoutAHandshake() {
        beginCatchUp();
        long session = stage.session(3);
        stage.appendDurably(1).appendDurably(1);
        stage.log.readChunksMax = 1;
        stage.completeRead();

        assertThat(stage.said).anyMatch(line -> line.startsWith("3 CATCH_UP Append " + session + " [4, 6)"));
        stage.ack(3, 6);
        assertThat(stage.view(3).stream()).isEqualTo(PeerStream.DATA);
    }

    @Test
    void anIsrMemberThatMissesTheTailCacheKeepsItsSession() {
        lead();
        stage.streams(2, 0);
        long session = stage.session(2);
        stage.completeRead();

        assertThat(stage.said).anyMatch(line -> line.startsWith("2 DATA Append " + session + " [0, 4)"));
        assertThat(stage.push().counters().missedBytes(Reader.ISR_FOLLOWER)).isPositive();
    }
}
