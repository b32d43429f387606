// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.metadata.command.CommandBody.DeleteTopics;
import io.varve.metadata.command.CommandBody.TopicToDelete;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
@Tag("slow")
class SegmentRollTest {
    @TempDir
    Path directory;

    @Test
    void shouldPurgeASmallLogWithoutAChangeOfLeader() throws Exception {
        try (var group = new VoterGroup(directory, 1, snapshotEvery(10)).startAll()) {
            for (int i = 0; i < 50; i++) {
                append(group, 10);
            }

            await().untilAsserted(
                            () -> assertThat(segments(group, 1)).isNotEmpty().doesNotContain(0L));
        }
    }

    @Test
    void shouldCatchUpFromUncachedSegmentsAndReopenAnOversizedOne() throws Exception {
        try (var group = new VoterGroup(directory, 3, snapshotEvery(20_000)).startAll()) {
            group.voter(group.leader()).populate("first");
            group.awaitTopicEverywhere("first");
            int follower = group.followers().get(0);
            group.kill(follower);
            for (int i = 0; i < 30; i++) {
                append(group, i % 3 == 2 ? 200 : 70);
            }

            group.start(follower);
            group.voter(group.leader()).create("second");
            group.awaitTopicEverywhere("second");
            group.kill(follower);
            group.start(follower);
            group.voter(group.leader()).create("third");

            group.awaitTopicEverywhere("third");
            assertThat(segments(group, follower)).hasSizeGreaterThan(10).contains(0L);
        }
    }

    private static RaftSettings.Tuning snapshotEvery(int entries) {
        return new RaftSettings.Tuning(
                Duration.ofSeconds(2), Duration.ofSeconds(4), Duration.ofMinutes(10), entries, 1 << 20);
    }

    /** Appends an entry of about this size that changes nothing. */
    private static void append(VoterGroup group, int kibibytes) throws Exception {
        group.voter(group.leader())
                .apply(new DeleteTopics(IntStream.range(0, 4 * kibibytes)
                        .mapToObj(i -> new TopicToDelete(new UUID(1, i), "t".repeat(230) + i))
                        .toList()));
    }

    /** Returns the first index of each segment. */
    private static List<Long> segments(VoterGroup group, int id) throws IOException {
        RaftSettings settings = group.settings(id);
        Path current = settings.directory().resolve(settings.identity().clusterId() + "/current");
        return LogSegmentFile.in(current).stream().map(LogSegmentFile::first).toList();
    }
}
