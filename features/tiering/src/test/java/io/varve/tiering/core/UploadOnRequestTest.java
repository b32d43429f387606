// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.UploadNowRequest;
import io.varve.proto.internal.v1.UploadResult;
import io.varve.proto.internal.v1.UploadTarget;
import java.util.List;
import org.junit.jupiter.api.Test;

/** O28 */
class UploadOnRequestTest extends TieringFixture {
    private final FakeLog log = new FakeLog(0, 1).append(4, Long.MAX_VALUE);

    @Test
    void shouldUploadBeforeTheIntervalHasPassedAndNameWhatHoldsTheRestBack() {
        lead(log);
        log.append(2, 1).stableMax = 5;

        assertThat(request(target(5)))
                .isEqualTo(UploadResult.newBuilder().setEndOffset(5).build());
        assertThat(request(target(6)).getProblem()).isEqualTo("a transaction is open at offset 5");
        assertThat(request(target(6).setPartition(1)).getEndOffset()).isEqualTo(-1);
    }

    @Test
    void shouldBoundCompactionByThePinAndSweepOnlyAfterIt() {
        lead(log.compacted());
        assertThat(Manifests.compactionBound(manifest())).isZero();
        List<String> replaced = storedKeys();
        log.append(2, 1).remove(0);
        request(target(0).setPinMs(1000));
        log.append(1, 1).horizon = 5;

        request(target(7));

        assertThat(Manifests.compactionBound(manifest())).isEqualTo(6);
        assertThat(Manifests.compactionBound(
                        manifest().toBuilder().setSequence(100).build()))
                .as("an older writer")
                .isEqualTo(7);
        assertThat(storedKeys()).containsAll(replaced);
        request(target(0).setPinMs(0));
        assertThat(storedKeys()).doesNotContainAnyElementsOf(replaced);
    }

    @Test
    void shouldTellANewLeaderWhenRecordsWithFutureTimestampsWereUploaded() { // O6
        long began = loop.nowMillis();
        FakeLog next = uploaded(log).successor(4).append(4, 1);
        pass(INTERVAL_MILLIS);

        var remote = lead(next);

        assertThat(remote.uploadedBefore(began)).isZero();
        assertThat(remote.uploadedBefore(began + 1)).isEqualTo(4);
        assertThat(remote.uploadedBefore(loop.nowMillis() + 1)).isEqualTo(8);
    }

    private static UploadTarget.Builder target(long endOffset) {
        return UploadTarget.newBuilder()
                .setTopicId(Uuids.toBytes(FakeLog.TOPIC))
                .setEndOffset(endOffset);
    }

    private UploadResult request(UploadTarget.Builder target) {
        var response = tiering.uploadNow(
                UploadNowRequest.newBuilder().addTargets(target).setWaitMs(50).build());
        loop.runUntilIdle();
        pass(TICK_MILLIS);
        assertThat(response).isDone();
        return response.join().getResults(0);
    }
}
