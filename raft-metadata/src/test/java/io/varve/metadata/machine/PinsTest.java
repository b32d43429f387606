// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import static io.varve.metadata.machine.World.uuid;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.command.CommandBody.AlterReassignments;
import io.varve.metadata.command.CommandBody.MoveKind;
import io.varve.metadata.command.CommandBody.PartitionToMove;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataRecord.PartitionRecord;
import io.varve.metadata.image.RecordCodec;
import io.varve.metadata.image.SharedValues;
import io.varve.proto.v1.ErrorReason;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** P59 to P61, as the state machine enforces them. */
class PinsTest {

    private final World world = new World().nodes(1, 2, 3, 4).atLevel(FeatureRange.HEALING);

    private String apply(PartitionToMove change) {
        return World.only(world.apply(new AlterReassignments(List.of(change))))
                .error()
                .map(MetadataError::message)
                .orElse("");
    }

    private PartitionToMove change(MoveKind kind, int partition, Integer... replicas) {
        int epoch = world.image().partition(uuid("t"), partition).orElseThrow().partitionEpoch();
        return new PartitionToMove(uuid("t"), partition, List.of(replicas), 0, kind, epoch);
    }

    private void createUnpinned() {
        world.create("t", List.of(1, 2, 3), Map.of());
        apply(PartitionToMove.pin(uuid("t"), 0, false));
    }

    private boolean isPinned() {
        return world.partition("t").pinned();
    }

    @Test
    void shouldPinOnlyExplicitAssignmentsAndKeepThePinThroughANewDisk() {
        world.create("t", List.of(1, 2, 3), Map.of());
        world.create("drawn", 1, 3, Map.of());
        world.fence(3);
        world.replaceDisk(3);

        assertThat(isPinned()).isTrue();
        assertThat(world.partition("drawn").pinned()).isFalse();
        assertThat(apply(change(MoveKind.HEALING, 0, 1, 2, 4))).contains("an operator has placed it");
    }

    @Test
    void shouldChangeOnlyTheThrottleAndStartNoReassignmentThatWasCancelled() {
        world.atLevel(FeatureRange.LIVE_THROTTLES);
        createUnpinned();
        apply(new PartitionToMove(uuid("t"), 0, List.of(1, 2, 4), 7, MoveKind.KEEP_PIN, 0));
        var throttle = new PartitionToMove(uuid("t"), 0, List.of(), 500, MoveKind.THROTTLE, 0);

        assertThat(apply(throttle)).isEmpty();
        assertThat(world.partition("t").move().orElseThrow().bytesPerSecond()).isEqualTo(500);
        assertThat(isPinned()).isFalse();

        apply(change(MoveKind.OPERATOR, 0));
        assertThat(apply(throttle)).isEmpty();
        assertThat(world.partition("t").move()).isEmpty();
    }

    @Test
    void shouldPinNothingBelowItsFeatureLevel() {
        world.atLevel(FeatureRange.HEALING - 1).create("t", List.of(1, 2, 3), Map.of());
        assertThat(apply(change(MoveKind.OPERATOR, 0, 1, 2, 4))).isEmpty();

        assertThat(isPinned()).isFalse();
        assertThat(world.reasonOf(new AlterReassignments(List.of(PartitionToMove.pin(uuid("t"), 0, true)))))
                .isEqualTo(ErrorReason.ERROR_REASON_UNSUPPORTED_VERSION);
    }

    @Test
    void shouldPinWhatAnOperatorMovesConfirmsOrCancels() {
        createUnpinned();
        apply(change(MoveKind.OPERATOR, 0, 1, 2, 3));
        assertThat(isPinned()).isTrue();

        apply(PartitionToMove.pin(uuid("t"), 0, false));
        assertThat(apply(change(MoveKind.HEALING, 0, 1, 2, 4))).isEmpty();
        assertThat(isPinned()).isFalse();
        apply(change(MoveKind.OPERATOR, 0));
        assertThat(isPinned()).isTrue();

        apply(PartitionToMove.pin(uuid("t"), 0, false));
        apply(change(MoveKind.OPERATOR, 0, 1, 2, 4));
        world.apply(World.alterIsr(world.image(), 1, 2, 3, 4));
        assertThat(world.partition("t").replicas()).containsExactly(1, 2, 4);
        assertThat(isPinned()).isTrue();
    }

    @Test
    void shouldNotPinInADecommissionButKeepHealingOutOfIt() {
        createUnpinned();
        assertThat(apply(change(MoveKind.KEEP_PIN, 0, 1, 2, 4))).isEmpty();

        assertThat(isPinned()).isFalse();
        assertThat(apply(change(MoveKind.HEALING, 0))).contains("an operator has placed it");
    }

    @Test
    void shouldRefuseADecisionOfHealingThatTheMetadataHasOvertaken() {
        createUnpinned();
        PartitionToMove decided = change(MoveKind.HEALING, 0, 1, 2, 4);
        world.fence(3);
        assertThat(apply(decided)).contains("has changed since");

        world.fence(4);
        assertThat(apply(change(MoveKind.HEALING, 0, 1, 2, 4))).contains("more than one node is down");
    }

    @Test
    void shouldAdmitOnlyOneReassignmentOfHealingForEachNode() {
        world.create("t", 5, 3, Map.of());
        for (int partition = 0; partition < 4; partition++) {
            assertThat(apply(change(MoveKind.HEALING, partition, 1, 2, 3, 4))).isEmpty();
        }

        assertThat(apply(change(MoveKind.HEALING, 4, 1, 2, 3, 4))).contains("the limit is 4");
    }

    @Test
    void shouldEncodePinsAndTheKindsOfReassignments() {
        createUnpinned();
        for (MoveKind kind :
                List.of(MoveKind.HEALING, MoveKind.PIN, MoveKind.UNPIN, MoveKind.KEEP_PIN, MoveKind.OPERATOR)) {
            var command = MetadataCommand.unfenced(new AlterReassignments(List.of(change(kind, 0, 1, 2, 4))));
            assertThat(CommandCodec.decode(CommandCodec.encode(command)))
                    .isEqualTo(new CommandCodec.Decoded.Understood(command));

            world.applied(command);
            var stored = new PartitionRecord(uuid("t"), world.partition("t"));
            assertThat(new SharedValues().in(RecordCodec.decode(RecordCodec.encode(stored))))
                    .isEqualTo(stored);
        }
    }
}
