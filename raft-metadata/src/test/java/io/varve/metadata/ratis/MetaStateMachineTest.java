// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.metadata.ratis.RaftStartException.Kind;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.commons.support.ReflectionSupport;

@Timeout(60)
class MetaStateMachineTest {
    @TempDir
    Path directory;

    /** Ratis pauses twice in a row only if the installation of the first snapshot has failed. */
    @Test
    void shouldStopTheVoterForARestartWhenASnapshotWasLeftHalfInstalled() throws Exception {
        try (var group = new VoterGroup(directory, 1, RaftSettings.Tuning.DEFAULT).startAll()) {
            Voter voter = group.voter(group.leader());
            var machine = (MetaStateMachine) ReflectionSupport.tryToReadFieldValue(
                            RatisQuorum.class.getDeclaredField("stateMachine"), voter.quorum)
                    .get();
            machine.pause();

            assertThatThrownBy(machine::pause).isInstanceOf(UncheckedIOException.class);

            assertThat(voter.fatal.get())
                    .isInstanceOfSatisfying(
                            RaftStartException.class, e -> assertThat(e.kind()).isEqualTo(Kind.UNWRITABLE));
        }
    }
}
