// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.BrokerHeartbeat;
import io.varve.metadata.MetadataRejection;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.CommandBody.FenceBrokers;
import io.varve.metadata.command.CommandBody.RaiseFeatureLevel;
import io.varve.metadata.command.CommandBody.RaiseToBaseline;
import io.varve.metadata.command.CommandBody.UnfenceBroker;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.machine.Baseline;
import io.varve.metadata.machine.ImageInvariants;
import io.varve.metadata.machine.World;
import io.varve.proto.v1.ErrorReason;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Three voters of the first release hold a topic at level 1, and then start with a later release. */
class BaselineTest extends ControllerOverLog {

    private static final FeatureRange PREVIOUS = new FeatureRange(1, FeatureRange.BASELINE);
    private static final RaiseToBaseline SKIPPING = new RaiseToBaseline(FeatureRange.BASELINE);

    @BeforeEach
    void beginWithOldData() {
        World old = new World().nodes(1, 2, 3);
        old.create("t", List.of(3, 2, 1), Map.of());
        image = old.image();
        voters = Set.of(1, 2, 3);
        lead(1);
    }

    private void restart(FeatureRange release, int... ids) {
        for (int id : ids) {
            long stored = image.broker(id)
                    .map(node -> node.liveness().lastUnfencedEpoch())
                    .orElse(0L);
            execute(World.registration(id, "dir" + id, "process" + image.index(), release, stored, true));
        }
    }

    private void fence(int id) {
        execute(new FenceBrokers(List.of(ref(id)), "silent"));
    }

    private void raise() {
        execute(Baseline.command(image, voters));
    }

    private MetadataError refusal() {
        return answers.getLast() instanceof MetadataRejection rejection
                ? rejection.error()
                : ((CommandResult) answers.getLast()).rejection().orElseThrow();
    }

    @Test
    void shouldUseTheCommandOfThePreviousReleaseWhenEveryNodeSupportsTheBaseline() {
        restart(PREVIOUS, 2, 3);
        restart(FeatureRange.SUPPORTED, 1);
        raise();
        pass(1_000, 1, 2, 3);
        assertThat(applied)
                .contains(new RaiseFeatureLevel(FeatureRange.BASELINE))
                .doesNotContain(SKIPPING);
        assertThat(image.featureLevel()).isEqualTo(FeatureRange.BASELINE);
    }

    @Test
    void shouldNotGoBeyondTheBaselineThoughEveryNodeSupportsMore() {
        restart(FeatureRange.SUPPORTED, 1, 2, 3);
        raise();
        pass(1_000, 1, 2, 3);
        assertThat(image.featureLevel()).isEqualTo(FeatureRange.BASELINE);
    }

    @Test
    void shouldKeepTheCommandOutOfTheLogWhileAnOlderNodeServes() {
        restart(FeatureRange.SUPPORTED, 1, 2);
        raise();
        assertThat(applied).doesNotContain(SKIPPING);
        assertThat(refusal().message()).contains("level 1,", "level 14", "node 3 still runs an older release");
        assertThat(refusal().hint()).contains("stop all nodes", "0.6.0");
    }

    @Test
    void shouldNotSkipANodeWhileOneOfThePreviousReleaseServes() {
        restart(FeatureRange.SUPPORTED, 1, 2);
        fence(3);
        restart(PREVIOUS, 4);
        execute(new UnfenceBroker(ref(4)));
        raise();
        assertThat(applied).doesNotContain(SKIPPING);
        assertThat(refusal().message()).contains("node 4 still runs an older release");
    }

    @Test
    void shouldKeepTheCommandOutOfTheLogUntilAMajorityOfTheVotersKnowsIt() {
        restart(FeatureRange.SUPPORTED, 1, 4, 5);
        restart(PREVIOUS, 2);
        fence(3);
        raise();
        assertThat(applied).doesNotContain(SKIPPING);
        assertThat(refusal().message()).contains("only 1 of the 2 voters");
    }

    @Test
    void shouldRefuseTheCommandIfAnOlderNodeIsUnfencedJustBeforeIt() {
        restart(FeatureRange.SUPPORTED, 1, 2);
        fence(3);
        heartbeat(3);
        raise();
        assertThat(applied).endsWith(new UnfenceBroker(ref(3)), SKIPPING);
        assertThat(refusal().message()).contains("node 3 still runs an older release");
        assertThat(image.featureLevel()).isEqualTo(1);
    }

    @Test
    void shouldEndTheEpochOfASkippedNodeSoThatItCannotServeWithItsOldRelease() {
        restart(FeatureRange.SUPPORTED, 1, 2);
        fence(3);
        List<BrokerRef> upgraded = List.of(ref(1), ref(2));
        BrokerRef skipped = ref(3);
        raise();
        assertThat(image.featureLevel()).isEqualTo(FeatureRange.BASELINE);
        assertThat(ImageInvariants.violation(image)).isEmpty();
        assertThat(List.of(ref(1), ref(2))).isEqualTo(upgraded);

        assertThat(core.onHeartbeat(new BrokerHeartbeat(skipped, image.index(), false, false), now))
                .isInstanceOf(HeartbeatAnswer.Refused.class);
        execute(new UnfenceBroker(skipped));
        assertThat(refusal().reason()).isEqualTo(ErrorReason.ERROR_REASON_STALE_BROKER_EPOCH);
        restart(new FeatureRange(1, 1), 3);
        assertThat(refusal().reason()).isEqualTo(ErrorReason.ERROR_REASON_UNSUPPORTED_VERSION);
    }

    @Test
    void shouldLetASkippedNodeLeadWithItsRecordsWhenItReturnsWithThisRelease() {
        restart(FeatureRange.SUPPORTED, 1, 2);
        fence(3);
        raise();
        restart(FeatureRange.SUPPORTED, 3);
        heartbeat(3);
        applyAll();
        assertThat(partitions().getFirst().leader()).isEqualTo(3);
    }

    @Test
    void shouldChangeNothingWhenTheCommandIsAppliedAgain() {
        restart(FeatureRange.SUPPORTED, 1, 2);
        fence(3);
        propose(SKIPPING);
        propose(SKIPPING);
        log.remove().run();
        List<BrokerImage> nodes = List.copyOf(image.brokers().values());
        applyAll();
        assertThat(refusal().message()).contains("already at feature level 14");
        assertThat(image.brokers().values()).containsExactlyElementsOf(nodes);
    }

    @Test
    void shouldLetANewClusterServeWithoutItsLastVoterAndThenReachTheHighestLevel() {
        image = new World().image();
        restart(FeatureRange.SUPPORTED, 1, 2);
        pass(1);
        raise();
        assertThat(image.featureLevel()).isEqualTo(FeatureRange.BASELINE);
        restart(FeatureRange.SUPPORTED, 3);
        pass(1);
        assertThat(image.featureLevel()).isEqualTo(FeatureRange.SUPPORTED.max());
    }
}
