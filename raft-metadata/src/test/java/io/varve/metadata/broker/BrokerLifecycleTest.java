// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.broker;

import static io.varve.metadata.machine.World.uuid;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.HeartbeatReply;
import io.varve.metadata.broker.BrokerAction.Connected;
import io.varve.metadata.broker.BrokerAction.Fenced;
import io.varve.metadata.broker.BrokerAction.Isolated;
import io.varve.metadata.broker.BrokerAction.Register;
import io.varve.metadata.broker.BrokerAction.SendHeartbeat;
import io.varve.metadata.broker.BrokerAction.Stop;
import io.varve.metadata.broker.BrokerAction.StoreEpoch;
import io.varve.metadata.broker.BrokerAction.Unfenced;
import io.varve.metadata.broker.BrokerAction.WantMetadata;
import io.varve.metadata.broker.BrokerLifecycle.State;
import io.varve.metadata.image.ControllerImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord.ControllerRecord;
import io.varve.proto.v1.ErrorReason;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Covers registration, leases and the search for the active controller. */
class BrokerLifecycleTest {

    private static final long MS = 1_000_000;
    private final LifecycleScript node = new LifecycleScript();
    private final BrokerLifecycle lifecycle = node.lifecycle;
    private final long epoch = node.epoch;

    @Test
    void shouldServeOnceCaughtUpWithItsOwnRegistration() {
        assertThat(lifecycle.onTick(0)).containsExactly(new Register(1, 1));
        assertThat(lifecycle.onTick(MS)).isEmpty();
        assertThat(lifecycle.onRegistered(1, epoch, MS))
                .containsExactly(new StoreEpoch(epoch), new WantMetadata(epoch));
        assertThat(lifecycle.onTick(2 * MS))
                .as("no heartbeat before the epoch is durable")
                .isEmpty();
        assertThat(lifecycle.onEpochStored(epoch - 1, 2 * MS))
                .as("another epoch")
                .isEmpty();
        assertThat(lifecycle.onEpochStored(epoch, 3 * MS)).hasSize(1).hasOnlyElementsOfType(SendHeartbeat.class);
        // An image from before the registration is ignored.
        assertThat(lifecycle.onApplied(epoch - 1, MetadataImage.EMPTY, 4 * MS)).isEmpty();
        // The node sends a heartbeat as soon as it has caught up.
        var actions = lifecycle.onApplied(epoch, node.fenced(), 5 * MS);
        assertThat(LifecycleScript.heartbeat(actions).heartbeat().appliedIndex())
                .isEqualTo(epoch);
        assertThat(lifecycle.onApplied(epoch + 1, node.unfenced(), 6 * MS)).containsExactly(new Unfenced());
        assertThat(lifecycle.state()).isEqualTo(State.UNFENCED);
        assertThat(lifecycle.onApplied(epoch + 2, node.fenced(), 7 * MS)).containsExactly(new Fenced());
    }

    @Test
    void shouldAskTheVotersInTurnWhileThereIsNoController() {
        assertThat(lifecycle.onTick(0)).containsExactly(new Register(1, 1));
        assertThat(lifecycle.onRefused(1, LifecycleScript.notController(), 0)).isEmpty();
        assertThat(lifecycle.onTick(99 * MS)).isEmpty();
        assertThat(lifecycle.onTick(100 * MS)).containsExactly(new Register(2, 2));
        assertThat(lifecycle.onRefused(1, LifecycleScript.notController(), 101 * MS))
                .as("said twice")
                .isEmpty();
        assertThat(lifecycle.onRefused(2, LifecycleScript.notController(), 1, 101 * MS))
                .isEmpty();
        assertThat(lifecycle.onTick(201 * MS)).as("the hint").containsExactly(new Register(3, 1));
        lifecycle.onUnreachable(1, 202 * MS);
        assertThat(lifecycle.onTick(302 * MS)).containsExactly(new Register(4, 2));
    }

    @Test
    void shouldRegisterWithTheNextVoterWhenOneIsSilentAndTakeOnlyTheNewestAnswer() {
        lifecycle.onTick(0);
        assertThat(lifecycle.onTick(1_999 * MS)).isEmpty();
        assertThat(lifecycle.onTick(2_000 * MS)).containsExactly(new Register(2, 2));
        assertThat(lifecycle.onRegistered(1, epoch - 1, 2_001 * MS))
                .as("may be repeated yet")
                .isEmpty();
        assertThat(lifecycle.onRegistered(2, epoch, 2_002 * MS)).contains(new StoreEpoch(epoch));
    }

    @Test
    void shouldRegisterWithTheControllerThatTheMetadataNamesWhileAnotherVoterIsSilent() {
        lifecycle.onTick(0); // voter 1 never answers
        MetadataImage named = LifecycleScript.controlledBy(3);
        lifecycle.onApplied(1, named, MS);
        assertThat(lifecycle.onTick(2 * MS)).containsExactly(new Register(2, 3));
    }

    @Test
    void shouldRegisterWithTheControllerThatTheMetadataNamesWhenAnotherVoterRefuses() {
        long before = -9_000 * MS; // clocks may be negative
        lifecycle.onTick(before);
        lifecycle.onApplied(1, LifecycleScript.controlledBy(3), before);
        assertThat(lifecycle.onRefused(1, LifecycleScript.notController(), before))
                .isEmpty();
        assertThat(lifecycle.onTick(before + MS)).containsExactly(new Register(2, 3));
    }

    @Test
    void shouldGoOnUnderTheEpochOfItsOwnRepeatedRegistration() {
        node.becomeUnfenced();
        long repeated = epoch + 5;
        assertThat(lifecycle.onApplied(repeated, node.registeredAgain(repeated), 10 * MS))
                .containsExactly(new Fenced(), new StoreEpoch(repeated), new WantMetadata(repeated));
        assertThat(lifecycle.onTick(999 * MS)).as("not durable yet").isEmpty();
        assertThat(LifecycleScript.heartbeat(lifecycle.onEpochStored(repeated, 999 * MS))
                        .heartbeat()
                        .broker()
                        .brokerEpoch())
                .isEqualTo(repeated);
    }

    @Test
    void shouldTakeItsRegistrationFromTheImageWhenTheAnswerWasLost() {
        lifecycle.onTick(0);
        assertThat(lifecycle.onApplied(epoch, node.image(), MS)).contains(new StoreEpoch(epoch));
        // A new process ignores the previous incarnation's registration.
        var other = new BrokerLifecycle(
                7, uuid("a new process"), List.of(1), LifecycleSettings.DEFAULT, new RestartClaim(0, false));
        other.onTick(0);
        assertThat(other.onApplied(epoch, node.image(), MS)).isEmpty();
    }

    @Test
    void shouldStopWhenAnotherProcessTookItsPlace() {
        node.becomeUnfenced();
        node.takeOver();
        assertThat(lifecycle.onApplied(epoch + 9, node.image(), 5 * MS))
                .hasSize(1)
                .hasOnlyElementsOfType(Stop.class);
        assertThat(lifecycle.onTick(9_999 * MS)).isEmpty();
        assertThat(lifecycle.state()).isEqualTo(State.STOPPED);
    }

    @Test
    void shouldStopWhenItWasTakenOutOfTheClusterMeanwhile() {
        node.becomeUnfenced();
        assertThat(lifecycle.onApplied(epoch + 9, MetadataImage.EMPTY, 5 * MS))
                .hasSize(1)
                .hasOnlyElementsOfType(Stop.class);
        assertThat(lifecycle.state()).isEqualTo(State.STOPPED);
    }

    @Test
    void shouldStopWhenItsEpochIsStaleAndNoImageExplainsIt() {
        var sent = node.becomeUnfenced();
        var stale = LifecycleScript.error(ErrorReason.ERROR_REASON_STALE_BROKER_EPOCH);
        assertThat(lifecycle.onRefused(sent.request(), stale, 10 * MS)).containsExactly(new WantMetadata(epoch + 1));
        assertThat(lifecycle.onTick(600 * MS)).as("no heartbeats meanwhile").isEmpty();
        assertThat(lifecycle.onTick(3_011 * MS)).containsExactly(new Stop(stale));
    }

    @Test
    void shouldWaitForTheSessionOfAReplacedDiskToExpire() {
        var duplicate = LifecycleScript.error(ErrorReason.ERROR_REASON_DUPLICATE_BROKER_REGISTRATION);
        assertThat(lifecycle.onTick(0)).containsExactly(new Register(1, 1));
        assertThat(lifecycle.onRefused(1, duplicate, 0)).isEmpty();
        assertThat(lifecycle.onTick(500 * MS)).containsExactly(new Register(2, 1));
        assertThat(lifecycle.onRefused(2, duplicate, 6_001 * MS)).containsExactly(new Stop(duplicate));
    }

    @Test
    void shouldStopAtOnceWhenNoControllerCouldEverTakeIt() {
        var tooOld = LifecycleScript.error(ErrorReason.ERROR_REASON_UNSUPPORTED_VERSION);
        lifecycle.onTick(0);
        assertThat(lifecycle.onRefused(1, tooOld, 0)).containsExactly(new Stop(tooOld));
    }

    @Test
    void shouldMeasureItsLeaseFromWhenTheAnsweredHeartbeatWasSent() {
        var sent = node.becomeUnfenced(); // sent at 3 ms
        assertThat(lifecycle.onHeartbeatAnswered(sent.request(), new HeartbeatReply(1, false, false, 0, 0), 900 * MS))
                .isEmpty();
        assertThat(lifecycle.hasLease(2_403 * MS)).isTrue();
        assertThat(lifecycle.hasLease(2_404 * MS)).isFalse();
        assertThat(lifecycle.onTick(2_403 * MS)).doesNotContain(new Isolated());
        var actions = lifecycle.onTick(2_404 * MS);
        assertThat(actions).contains(new Isolated());
        assertThat(lifecycle.onTick(2_405 * MS)).doesNotContain(new Isolated());
        // A response to an old heartbeat does not renew the lease.
        var late = LifecycleScript.heartbeat(lifecycle.onTick(3_500 * MS));
        assertThat(lifecycle.onHeartbeatAnswered(late.request(), new HeartbeatReply(1, false, false, 0, 0), 6_000 * MS))
                .isEmpty();
        var fresh = LifecycleScript.heartbeat(lifecycle.onTick(6_100 * MS));
        assertThat(lifecycle.onHeartbeatAnswered(
                        fresh.request(), new HeartbeatReply(1, false, false, 0, 0), 6_101 * MS))
                .containsExactly(new Connected());
    }

    @Test
    void shouldIgnoreADeposedControllersAnswersAndLookForTheNewOne() {
        var sent = node.becomeUnfenced();
        var image = node.image().plus(new ControllerRecord(new ControllerImage(3, uuid("c"), 9)));
        var toNew = LifecycleScript.heartbeat(lifecycle.onApplied(epoch + 1, image, 10 * MS));
        assertThat(toNew.to()).as("the metadata names it").isEqualTo(3);
        assertThat(lifecycle.onHeartbeatAnswered(sent.request(), new HeartbeatReply(8, false, false, 0, 0), 20 * MS))
                .isEmpty();
        assertThat(lifecycle.hasLease(2_404 * MS)).as("that was no answer").isFalse();
        assertThat(lifecycle.controller()).isEqualTo(3);
        // and if the one it asks turns out to be deposed, it asks the next
        assertThat(lifecycle.onHeartbeatAnswered(toNew.request(), new HeartbeatReply(8, false, false, 0, 0), 20 * MS))
                .isEmpty();
        assertThat(LifecycleScript.heartbeat(lifecycle.onTick(120 * MS)).to()).isEqualTo(1);
    }

    @Test
    void shouldAskTheNextVoterWhenTheControllerFallsSilent() {
        var sent = node.becomeUnfenced();
        assertThat(sent.to()).isEqualTo(1);
        assertThat(LifecycleScript.heartbeat(lifecycle.onTick(503 * MS)).to()).isEqualTo(1);
        assertThat(LifecycleScript.heartbeat(lifecycle.onTick(1_003 * MS)).to()).isEqualTo(2);
    }

    @Test
    void shouldNotRenewItsLeaseByTheWordOfAControllerThatFencedIt() {
        var sent = node.becomeUnfenced(); // sent at 3 ms
        lifecycle.onHeartbeatAnswered(sent.request(), new HeartbeatReply(1, false, false, epoch, 0), 10 * MS);
        var second = LifecycleScript.heartbeat(lifecycle.onTick(600 * MS));
        lifecycle.onHeartbeatAnswered(second.request(), new HeartbeatReply(1, true, false, epoch + 2, 0), 610 * MS);
        assertThat(lifecycle.hasLease(2_404 * MS)).isFalse();
        // The node is unfenced again, but has applied neither change.
        var third = LifecycleScript.heartbeat(lifecycle.onTick(1_200 * MS));
        lifecycle.onHeartbeatAnswered(third.request(), new HeartbeatReply(1, false, false, epoch + 2, 0), 1_210 * MS);
        assertThat(lifecycle.hasLease(2_404 * MS)).isFalse();
        node.fenced();
        lifecycle.onApplied(epoch + 2, node.image(), 1_300 * MS);
        var fourth = LifecycleScript.heartbeat(lifecycle.onTick(1_800 * MS));
        lifecycle.onHeartbeatAnswered(fourth.request(), new HeartbeatReply(1, false, false, epoch + 2, 0), 1_810 * MS);
        assertThat(lifecycle.hasLease(4_200 * MS)).isTrue();
    }

    @Test
    void shouldStopCleanlyBeforeItIsRegistered() {
        node.takeOver(); // This stands for the previous incarnation's registration.
        lifecycle.onTick(0);
        assertThat(lifecycle.onShutdownWanted(MS)).contains(new BrokerAction.FlushAndMark(0));
        assertThat(lifecycle.onApplied(node.image().index(), node.image(), 2 * MS))
                .isEmpty();
        assertThat(lifecycle.onMarked(true)).containsExactly(new BrokerAction.Exit(true));
    }
}
