// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.metadata.VoterSet;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.machine.Generations;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class RaftRecoveryTest {
    @TempDir
    private Path directory;

    private final int port = Voter.freePort();

    @Test
    void shouldLeadAloneUnderANewNameWithWhatTheSnapshotAndTheLogHad() throws Exception {
        MetadataImage before;
        try (Voter old = Voter.lead(directory)) {
            old.populate("in-the-snapshot");
            old.quorum.snapshot().get(20, TimeUnit.SECONDS);
            old.create("in-the-log");
            before = old.quorum.image();
            assertThatThrownBy(() -> RaftRecovery.open(directory)).hasMessageContaining("is in use by process");
        }

        try (RaftRecovery recovery = RaftRecovery.open(directory)) {
            assertThat(recovery.read().image()).isEqualTo(before);
            recovery.commit(recovery.read(), "127.0.0.1:" + port, "");
            recovery.finish();
        }

        for (int start = 0; start < 2; start++) {
            try (Voter recovered = lead()) {
                assertThat(Generations.of(recovered.quorum.image().index())).isOne();
                assertThat(recovered.quorum.image().topics().all())
                        .extracting(TopicImage::name)
                        .containsExactlyInAnyOrder("in-the-snapshot", "in-the-log");
                assertThat(recovered.quorum.voters().voters())
                        .extracting(VoterSet.Voter::name)
                        .containsExactly(recovered.quorum.name())
                        .doesNotContain(Voter.IDENTITY.peerName());
            }
        }
    }

    @Test
    void shouldRefuseToStartAfterAnInterruptedRecoveryUntilItIsFinished() throws Exception {
        try (Voter old = Voter.lead(directory)) {
            old.populate("orders");
        }
        try (RaftRecovery recovery = RaftRecovery.open(directory)) {
            recovery.commit(recovery.read(), "127.0.0.1:" + port, "");
            Files.move(
                    RaftDirectory.group(directory, Voter.IDENTITY),
                    directory.resolve("old")); // the first step of finish
        }

        assertThatThrownBy(this::lead).hasMessageContaining("was interrupted");

        try (RaftRecovery recovery = RaftRecovery.open(directory)) {
            assertThat(recovery.isInterrupted()).isTrue();
            recovery.finish();
        }
        try (Voter recovered = lead()) {
            assertThat(recovered.quorum.image().topic("orders")).isPresent();
        }
    }

    @Test
    void shouldRefuseAVoterWithAnEmptyDisk() throws IOException {
        RaftDirectory.format(directory, Voter.IDENTITY);

        try (RaftRecovery recovery = RaftRecovery.open(directory)) {
            assertThatThrownBy(recovery::read).hasMessageContaining("node 1 has no metadata to recover from");
        }
    }

    private Voter lead() throws Exception {
        Voter voter = Voter.start(Voter.settings(directory, Voter.IDENTITY, port));
        voter.ready.get(20, TimeUnit.SECONDS);
        return voter;
    }
}
