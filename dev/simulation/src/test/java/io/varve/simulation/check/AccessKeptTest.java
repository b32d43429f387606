// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.access.ClientPrincipal;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.CommandBody.SetUser;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord.FeatureRecord;
import io.varve.metadata.machine.ApplyContext;
import io.varve.metadata.machine.MetadataMachine;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Runs the real metadata machine under the simulator's check of users and ACLs, without relying on what a seed happens to draw. */
class AccessKeptTest {
    private final MetadataMachine machine = new MetadataMachine();
    private final Checker checker = FakeCluster.healthy().checker;
    private MetadataImage image = MetadataImage.EMPTY.plus(new FeatureRecord(FeatureRange.BASELINE));

    private CommandResult apply(String principal, CommandBody body) {
        var applied = machine.apply(
                image,
                new ApplyContext(image.index() + 1, 1),
                MetadataCommand.unfenced(body).by(principal));
        image = applied.image();
        checker.committed(image);
        return applied.result();
    }

    private static SetUser superUser(String name) {
        return new SetUser(name, Optional.of(true), List.of(), Set.of(), false, false);
    }

    @Test
    void shouldLetNoOrdinaryUserBecomeASuperUser() {
        apply(ClientPrincipal.OWNER, superUser("admin"));
        assertThat(image.security().isSuper(ClientPrincipal.USER + "admin")).isTrue();

        CommandResult result = apply(ClientPrincipal.USER + AccessKept.INTRUDER, superUser(AccessKept.INTRUDER));

        assertThat(checker.violations())
                .withFailMessage(() -> checker.violations().toString())
                .isEmpty();
        assertThat(result.rejection()).isPresent();
    }
}
