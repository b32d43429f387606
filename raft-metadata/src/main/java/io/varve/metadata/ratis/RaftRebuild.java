// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import io.varve.metadata.VoterSet;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.SnapshotCodec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;

/**
 * Rebuilds the Raft directory of a voter that has lost state, so that it has everything up to one entry and has voted in that entry's term. An
 * interrupted rebuild is repeated before the voter starts.
 */
record RaftRebuild(RaftDirectory directory) {
    static final String UNFINISHED = "rebuilding";
    private static final String BEGUN = "begun";
    static final String CONFIGURATION = "raft-meta.conf";

    static boolean isUnfinished(RaftDirectory directory) {
        return Files.exists(directory.root().resolve(UNFINISHED));
    }

    /** Requires a rebuild before the voter starts again. */
    static void want(RaftDirectory directory) throws IOException {
        RaftFiles.replace(directory.root(), UNFINISHED, "");
    }

    static boolean hasBegun(RaftDirectory directory) throws IOException {
        return isUnfinished(directory)
                && Files.readString(directory.root().resolve(UNFINISHED)).equals(BEGUN);
    }

    static void cancel(RaftDirectory directory) throws IOException {
        Files.deleteIfExists(directory.root().resolve(UNFINISHED));
        RaftFiles.forceDirectory(directory.root());
    }

    /** @param voters at the image's last entry or later; {@link VoterSet#NONE} if they never changed */
    void run(MetadataImage image, VoterSet voters, long incarnation) throws IOException {
        RaftFiles.replace(directory.root(), UNFINISHED, BEGUN);
        Files.createDirectories(directory.current());
        Files.createDirectories(directory.snapshots());
        for (var file : files(directory.current(), "log_")) {
            Files.delete(file);
        }
        for (var file : files(directory.snapshots(), "")) {
            Files.delete(file);
        }
        Files.deleteIfExists(directory.current().resolveSibling(AppliedMark.NAME)); // It refers to the deleted log.
        writeSnapshot(image);
        writeVoters(voters);
        new TermFile(directory.current()).raiseTo(image.term(), directory.voterName());
        RaftFiles.forceDirectory(directory.current().resolveSibling("."));
        directory.admitIncarnation(incarnation);
        cancel(directory);
    }

    private void writeSnapshot(MetadataImage image) throws IOException {
        var name = SimpleStateMachineStorage.getSnapshotFileName(image.term(), image.index());
        MetaSnapshots.write(directory.snapshots().resolve(name).toFile(), SnapshotCodec.encode(image));
    }

    /** Replaces the stored configuration, because outdated voters could elect a second leader. */
    void writeVoters(VoterSet voters) throws IOException {
        if (voters.isKnown()) {
            RaftFiles.replace(directory.current(), CONFIGURATION, VoterPeers.entry(voters));
            directory.noteVoters(voters);
        }
    }

    private static List<Path> files(Path folder, String prefix) throws IOException {
        try (var files = Files.list(folder)) {
            return files.filter(Files::isRegularFile)
                    .filter(f -> f.getFileName().toString().startsWith(prefix))
                    .toList();
        }
    }
}
