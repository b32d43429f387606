// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import io.varve.proto.v1.ErrorReason;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A restart breaks the streams between voters while an entry is in flight. */
@Timeout(180)
@Tag("slow")
class LostAnswersTest {

    private static final int RESTARTS = 12; // Without resending, the quorum stalls after two to five.

    private static final RaftSettings.Tuning SNAPSHOT_OFTEN = new RaftSettings.Tuning(
            Duration.ofMillis(300), Duration.ofMillis(600), Duration.ofMinutes(10), 10, 1 << 20);

    @TempDir
    Path directory;

    @Test
    void shouldGoOnWithTwoOfThreeThatStartAgainInTurn() throws Exception {
        try (var group = new VoterGroup(directory, 3, SNAPSHOT_OFTEN).startAll()) {
            group.voter(group.leader()).populate("t");
            group.stop(3);
            for (int i = 0; i < RESTARTS; i++) {
                int one = 1 + i % 2;
                group.stop(one);
                group.start(one);
                for (int topic = 0; topic < 8; topic++) {
                    create(group, "t" + i + "-" + topic);
                }
            }
            group.awaitTopicEverywhere("t" + (RESTARTS - 1) + "-7");
        }
    }

    /** A leader steps down if its only follower needs more than an election timeout to restart. */
    private static void create(VoterGroup group, String topic) throws Exception {
        try {
            group.voter(group.leader()).create(topic);
        } catch (ExecutionException e) {
            if (Voter.rejection(e).reason() != ErrorReason.ERROR_REASON_NOT_CONTROLLER) {
                throw e;
            }
            group.voter(group.leader()).create(topic);
        }
    }
}
