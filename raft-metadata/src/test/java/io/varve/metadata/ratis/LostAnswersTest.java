// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Streams between voters break while an entry is under way: whoever starts again closes those to it. */
@Timeout(180)
@Tag("slow")
class LostAnswersTest {

    private static final int RESTARTS = 12; // a quorum that sends nothing again stands still after two to five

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
                    group.voter(group.leader()).create("t" + i + "-" + topic);
                }
            }
            group.awaitTopicEverywhere("t" + (RESTARTS - 1) + "-7");
        }
    }
}
