// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import io.varve.metadata.VoterSet;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.apache.ratis.util.FileUtils;

/**
 * Converts an observer's Raft directory into a voter's and back, while the directory is not in use.
 *
 * <p>Each promotion gets a new random voter name, so the node cannot have forgotten a vote or acknowledgement under that name. A name that is given
 * up or removed from the quorum never contributes to a majority again.
 */
public final class RaftVote {

    /** The files that a former voter leaves in addition to its log. */
    private static final List<String> LEFT_OVER = List.of("everStarted", "noted", "life", "standings", "rebuilding");

    private static final String DAMAGED = "damaged";

    private RaftVote() {}

    /**
     * Prepares a voter without a log. It counts when the quorum's leader has added it.
     *
     * @param voters as the leader knows them
     */
    public static void give(Path directory, RaftIdentity identity, VoterSet voters) throws IOException {
        try (var lock = RaftDirectory.lock(directory)) {
            var present = RaftDirectory.requireFormat(directory, identity);
            if (present.votes()) {
                throw new IllegalStateException("node " + identity.nodeId() + " is already a voter in " + directory);
            }
            FileUtils.deleteFully(RaftDirectory.group(directory, identity));
            for (var name : LEFT_OVER) {
                Files.deleteIfExists(directory.resolve(name));
            }
            VoterFile.write(directory, voters);
            IdentityFile.write(
                    directory, new RaftFormat(identity, List.of(), present.diskId(), Optional.of(UUID.randomUUID())));
        }
    }

    /** Makes this node an observer. Its log is kept until it becomes a voter again. */
    public static void giveUp(Path directory, RaftIdentity identity) throws IOException {
        try (var lock = RaftDirectory.lock(directory)) {
            var present = RaftDirectory.requireFormat(directory, identity);
            IdentityFile.write(directory, new RaftFormat(identity, List.of(), present.diskId(), Optional.empty()));
        }
    }

    /**
     * Makes this node an observer whatever the state of its files, and moves them to {@code damaged}, where they replace those of an earlier vote.
     * The vote is given up first, so an interruption leaves an observer.
     */
    public static void setAside(Path directory, RaftIdentity identity) throws IOException {
        try (var lock = RaftDirectory.lock(directory)) {
            Path aside = directory.resolve(DAMAGED);
            Path group = RaftDirectory.group(directory, identity);
            if (Files.exists(group)) {
                FileUtils.deleteFully(aside);
            }
            Files.createDirectories(aside);
            IdentityFile.write(directory, new RaftFormat(identity, List.of(), UUID.randomUUID(), Optional.empty()));
            var names = new ArrayList<>(LEFT_OVER);
            names.addAll(List.of(VoterFile.NAME, identity.clusterId().toString()));
            for (var name : names) {
                if (Files.exists(directory.resolve(name))) {
                    Files.move(directory.resolve(name), aside.resolve(name), StandardCopyOption.REPLACE_EXISTING);
                }
            }
            RaftFiles.forceDirectory(aside);
            RaftFiles.forceDirectory(directory);
        }
    }
}
