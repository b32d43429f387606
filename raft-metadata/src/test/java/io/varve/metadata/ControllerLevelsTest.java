// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.CommandBody.AlterEntityConfigs;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.machine.World;
import io.varve.proto.v1.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** During an upgrade, the active controller may be unable to decode a new command, so the sending node refuses it. */
class ControllerLevelsTest {
    private static final AlterEntityConfigs ROLE =
            new AlterEntityConfigs(EntityType.ROLE, "readers", true, new TreeMap<>());

    private final World world = new World().nodes(1).atLevel(FeatureRange.ENTITY_CONFIGS - 1);
    private final List<CommandBody> sent = new ArrayList<>();
    private final Controller controller = new Controller(
            command -> {
                sent.add(command.body());
                return CompletableFuture.completedFuture(new ApplyReply(1, 1, new CommandResult.Done()));
            },
            world::image,
            () -> new UUID(7, 7));

    @Test
    void shouldNameTheUpgradeInsteadOfSendingACommandThatIsTooNew() {
        assertThatThrownBy(controller.alterEntityConfigs(ROLE)::join)
                .cause()
                .isInstanceOfSatisfying(MetadataRejection.class, rejection -> {
                    assertThat(rejection.outcome()).isEqualTo(Outcome.OUTCOME_NOT_APPLIED);
                    assertThat(rejection.error().toString()).contains("needs level 9", "varve cluster upgrade");
                });
        assertThat(sent).isEmpty();
    }

    @Test
    void shouldSendACommandAtItsLevel() {
        world.atLevel(FeatureRange.ENTITY_CONFIGS);
        assertThat(controller.alterEntityConfigs(ROLE)).isCompleted();
        assertThat(sent).containsExactly(ROLE);
    }

    @Test
    void shouldSendARaiseThatTheRegistrationsInItsOwnImageWouldRefuse() {
        assertThat(controller.raiseFeatureLevel(9)).isCompleted();
        assertThat(sent).containsExactly(new CommandBody.RaiseFeatureLevel(9));
    }
}
