// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.ApplyReply;
import io.varve.metadata.MetadataRejection;
import io.varve.metadata.command.CommandBody.AlterReassignments;
import io.varve.metadata.command.CommandBody.PartitionToMove;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.controller.CommandPort.Completion;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.machine.RepairWaits;
import io.varve.metadata.machine.World;
import io.varve.proto.internal.v1.ScrubReplicaRequest;
import io.varve.proto.internal.v1.ScrubReplicaResponse;
import io.varve.proto.v1.ErrorReason;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A reassignment that only removes replicas waits for a scrub (H10). */
class RemovalScrubsTest implements RemovalScrubs.Port {
    private record Call(int node, long offset, Consumer<Optional<ScrubReplicaResponse>> result) {}

    private final World world = new World().nodes(1, 2, 3, 4);
    private final ArrayDeque<Call> calls = new ArrayDeque<>();
    private final RemovalScrubs scrubs = new RemovalScrubs(this, 1);
    private long nowNanos;
    private int commands;
    private boolean quorumFails;

    @BeforeEach
    void createTopic() {
        world.atLevel(FeatureRange.REPAIR).create("t", List.of(1, 2, 3), Map.of());
    }

    @Test
    void shouldRemoveAReplicaOnlyAfterTheWholeLogOfATargetIsVerified() {
        move("t", 2, 1);
        answer(2, 0, step(700, false, false));
        assertThat(partition().replicas()).containsExactly(1, 2, 3);
        answer(2, 700, step(900, true, false));
        assertThat(partition().replicas()).containsExactly(2, 1);
        assertThat(partition().pinned()).isTrue();
        assertThat(calls).isEmpty();
    }

    @Test
    void shouldKeepTheDonorUntilTheHolesAreRepaired() {
        move("t", 1, 2);
        answer(1, 0, step(700, false, true));
        answer(1, 0, step(700, false, false));
        answer(1, 700, step(900, true, true));
        assertThat(partition().replicas()).hasSize(3);
        answer(1, 700, step(900, true, false));
        assertThat(partition().replicas()).hasSize(2);
    }

    @Test
    void shouldBeginAgainOnAnotherTargetWhenTheFirstLeavesTheIsr() {
        world.apply(World.setConfig("t", "min.insync.replicas", "1"));
        move("t", 1, 2);
        answer(1, 0, step(700, false, false));
        world.fence(1);
        tick();
        answer(1, 700, step(900, true, false));
        assertThat(partition().replicas()).hasSize(3);
        answer(2, 0, step(900, true, false));
        assertThat(partition().replicas()).hasSize(2);
    }

    @Test
    void shouldBeginAgainWhenTheLogEndsBelowTheVerifiedOffsets() {
        move("t", 1, 2);
        answer(1, 0, step(700, false, false));
        answer(1, 700, step(700, true, false).toBuilder().setLogEndOffset(0).build());
        assertThat(partition().replicas()).hasSize(3);
        answer(1, 0, step(900, true, false));
        assertThat(partition().replicas()).hasSize(2);
    }

    @Test
    void shouldStillWaitForEnoughTargetsInSyncWithoutRepeatingItsReport() {
        world.fence(2);
        move("t", 1, 2);
        answer(1, 0, step(900, true, false));
        tick();
        assertThat(calls).isEmpty();
        assertThat(commands).isOne();

        world.unfence(2);
        world.apply(World.alterIsr(world.image(), 1, 2, 3));
        assertThat(partition().replicas()).hasSize(3);
        tick();
        answer(1, 0, step(900, true, false));
        assertThat(partition().replicas()).hasSize(2);
    }

    @Test
    void shouldRetryAFailedCallAndAFailedCommand() {
        move("t", 1, 2);
        calls.remove().result().accept(Optional.empty());
        assertThat(calls).isEmpty();
        tick();
        quorumFails = true;
        answer(1, 0, step(900, true, false));
        quorumFails = false;
        tick();
        answer(1, 0, step(900, true, false));
        assertThat(partition().replicas()).hasSize(2);
    }

    @Test
    void shouldIgnoreTheReportForAnEarlierTarget() {
        move("t", 1, 2);
        var late = RepairWaits.scrubbed(World.uuid("t"), partition());
        move("t", 2, 3);
        world.apply(new AlterReassignments(List.of(late)));
        assertThat(partition().replicas()).hasSize(3);
        assertThat(partition().wantedReplicas()).containsExactly(2, 3);
    }

    @Test
    void shouldScrubOneLogOfANodeAtATime() {
        world.create("u", List.of(1, 2, 3), Map.of());
        move("t", 1, 2);
        move("u", 1, 2);
        assertThat(calls).hasSize(1);
        calls.remove().result().accept(Optional.of(step(900, true, false)));
        assertThat(calls).hasSize(1);
    }

    @Test
    void shouldNotScrubForANewOrderOrANewReplica() {
        move("t", 3, 2, 1);
        assertThat(partition().move()).isEmpty();
        move("t", 1, 4);
        world.apply(World.alterIsr(world.image(), 1, 2, 3, 4));
        assertThat(partition().replicas()).containsExactly(1, 4);
        assertThat(calls).isEmpty();
    }

    @Test
    void shouldRemoveAtOnceBelowTheFeatureLevel() {
        world.atLevel(FeatureRange.REPAIR - 1);
        move("t", 1, 2);
        assertThat(partition().replicas()).hasSize(2);
    }

    private void move(String topic, Integer... replicas) {
        world.apply(new AlterReassignments(List.of(new PartitionToMove(World.uuid(topic), 0, List.of(replicas), 0))));
        tick();
    }

    private static ScrubReplicaResponse step(long nextOffset, boolean finished, boolean hasHoles) {
        return ScrubReplicaResponse.newBuilder()
                .setNextOffset(nextOffset)
                .setFinished(finished)
                .setHoles(hasHoles ? 1 : 0)
                .setLogEndOffset(900)
                .build();
    }

    private void answer(int node, long offset, ScrubReplicaResponse progress) {
        Call call = calls.remove();
        assertThat(call).extracting(Call::node, Call::offset).containsExactly(node, offset);
        call.result().accept(Optional.of(progress));
        tick();
    }

    private void tick() {
        nowNanos += 5_000_000_000L;
        scrubs.tick(world.image(), nowNanos);
    }

    private PartitionImage partition() {
        return world.image().partition(World.uuid("t"), 0).orElseThrow();
    }

    @Override
    public void scrub(int node, ScrubReplicaRequest request, Consumer<Optional<ScrubReplicaResponse>> result) {
        calls.add(new Call(node, request.getOffset(), result));
    }

    @Override
    public void submit(MetadataCommand command, Completion completion) {
        commands++;
        if (quorumFails) {
            completion.failed(MetadataRejection.notApplied(ErrorReason.ERROR_REASON_UNKNOWN_SERVER_ERROR, "no quorum"));
        } else {
            var result = world.apply(command.body());
            completion.applied(new ApplyReply(world.image().index(), 1, result));
        }
    }
}
