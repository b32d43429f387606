// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import io.varve.metadata.VoterSet;
import io.varve.metadata.VoterSet.Voter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.TreeMap;

/** Stores the last known voters in the Raft directory. A starting node contacts them first, and they may differ from the configured ones. */
public final class VoterFile {

    static final String NAME = "voters";
    private static final String INDEX = "index";

    private VoterFile() {}

    /** Returns the stored voters, or {@link VoterSet#NONE}. */
    public static VoterSet read(Path directory) throws IOException {
        var found = RaftFiles.read(directory, NAME);
        if (found.isEmpty()) {
            return VoterSet.NONE;
        }
        var values = new TreeMap<>(found.get());
        var index = values.remove(INDEX);
        var voters = new ArrayList<Voter>();
        try {
            for (var entry : values.entrySet()) {
                var addresses = entry.getValue().split(" ", -1);
                voters.add(new Voter(entry.getKey(), VoterPeers.nodeId(entry.getKey()), addresses[0], addresses[1]));
            }
            return new VoterSet(Long.parseLong(String.valueOf(index)), voters);
        } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
            throw RaftFiles.damaged(directory.resolve(NAME), String.valueOf(e.getMessage()));
        }
    }

    /** Durably replaces the stored voters. */
    public static void write(Path directory, VoterSet set) throws IOException {
        var values = new TreeMap<String, String>();
        values.put(INDEX, Long.toString(set.index()));
        set.voters().forEach(voter -> values.put(voter.name(), voter.raft() + " " + voter.peer()));
        RaftFiles.write(directory, NAME, values);
    }
}
