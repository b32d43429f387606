// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.replication.AppendResult;
import io.varve.replication.CopyAppend;
import io.varve.replication.MemoryLog;
import io.varve.replication.RejectReason;
import io.varve.replication.ReplicaSettings;
import io.varve.replication.TestBatches;
import io.varve.replication.WriteMode;
import io.varve.replication.producer.ProducerStates;
import io.varve.storage.Chunk;
import io.varve.storage.Durability;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The parts of X5 that random runs of the simulator do not need. */
class CopyAppendsTest {
    private static final long LATE = Long.MAX_VALUE / 2;
    private static final int EPOCH = 1;

    private final MemoryLog log = new MemoryLog();
    private final Lead lead =
            new Lead(new ReplicaSettings(1, Durability.FLUSHED, false, 1 << 20, 1 << 20), 0, log, new SolePort());
    private final ProducerStates producers = new ProducerStates();
    private final List<AppendResult> results = new ArrayList<>();
    private final Leader leader = inSync(1, List.of(1));

    @AfterEach
    void close() {
        lead.stop(RejectReason.NETWORK_EXCEPTION, "the test ends");
        log.close();
        assertThat(Chunk.openCount()).isZero();
    }

    @Test
    void shouldNotAnswerACopyThatOnlyTheLeaderHas() {
        copy(0, LATE);
        inSync(2, List.of(1, 2));
        leader.logProgressed(1, 1);
        assertThat(results).isEmpty();

        inSync(3, List.of(1));
        assertThat(results).singleElement().isInstanceOf(AppendResult.Appended.class);
    }

    @Test
    void shouldRefuseTheCopyThatFollowsARefusedOne() {
        copy(0, 0);
        copy(1, LATE);

        assertThat(log.chunks).isEmpty();
        assertThat(results)
                .extracting(result -> ((AppendResult.Rejected) result).reason())
                .containsExactly(RejectReason.REQUEST_TIMED_OUT, RejectReason.OFFSET_MISMATCH);
    }

    private Leader inSync(int partitionEpoch, List<Integer> isr) {
        return lead.on(Lead.state(EPOCH, partitionEpoch, isr, 1).withMode(WriteMode.MIRROR), Lead.NOBODY, producers, 0);
    }

    private void copy(long offset, long deadlineNanos) {
        Chunk chunk = TestBatches.of(1);
        chunk.assign(offset, 900);
        leader.appendCopy(new CopyAppend(List.of(chunk), EPOCH, deadlineNanos, results::add), 0, 0);
    }
}
