// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import io.varve.metadata.VoterSet;
import io.varve.metadata.ratis.RaftStartException.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Makes the Raft directory of a node that does not vote that of a voter, and the other way round, while nobody uses it.
 *
 * <p>Each vote has a name of its own, made up by chance. So nobody can ever have forgotten what was promised under it, as long as
 * the directory is there; and once it is given up, or the quorum goes on without it, it is as good as a voter that died: no
 * majority ever waits for it, and none is ever found with its help.
 */
public final class RaftVote {

    /** Besides the log itself. */
    private static final List<String> LEFT_OVER = List.of("everStarted", "noted", "life", "standings", "rebuilding");

    private RaftVote() {}

    /**
     * Prepares a voter without a log. It counts when the quorum's leader has added it.
     *
     * @param voters as the leader knows them
     */
    public static void give(Path directory, RaftIdentity identity, VoterSet voters) throws IOException {
        try (var lock = RaftDirectory.lock(directory)) {
            var present = present(directory, identity);
            if (present.votes()) {
                throw new IllegalStateException("node " + identity.nodeId() + " is already a voter in " + directory);
            }
            clear(RaftDirectory.group(directory, identity));
            for (var name : LEFT_OVER) {
                Files.deleteIfExists(directory.resolve(name));
            }
            VoterFile.write(directory, voters);
            IdentityFile.write(
                    directory, new RaftFormat(identity, List.of(), present.diskId(), Optional.of(UUID.randomUUID())));
        }
    }

    /** From now on this node has no vote. Its log stays where it is until it gets another one. */
    public static void giveUp(Path directory, RaftIdentity identity) throws IOException {
        try (var lock = RaftDirectory.lock(directory)) {
            var present = present(directory, identity);
            IdentityFile.write(directory, new RaftFormat(identity, List.of(), present.diskId(), Optional.empty()));
        }
    }

    private static RaftFormat present(Path directory, RaftIdentity identity) throws IOException {
        var present = IdentityFile.read(directory)
                .orElseThrow(() -> new RaftStartException(
                        Kind.NOT_FORMATTED,
                        "the Raft directory " + directory + " is not formatted",
                        "format it with varve node format"));
        if (!present.identity().equals(identity)) {
            throw RaftDirectory.foreign(directory, present.identity(), identity);
        }
        return present;
    }

    private static void clear(Path group) throws IOException {
        if (!Files.isDirectory(group)) {
            return;
        }
        try (var entries = Files.walk(group)) {
            for (var entry : entries.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(entry);
            }
        }
    }
}
