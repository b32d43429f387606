// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import io.varve.proto.Uuids;
import java.nio.charset.StandardCharsets;
import java.util.UUID;

/** One voter: a node with a disk. Another disk is another voter. <i>Immutable.</i> Written {@code NODE@DIRECTORY}. */
public record VoterId(int nodeId, UUID directoryId) {

    /** Derives a voter id deterministically, so that nodes that format their directories independently agree on it. */
    public static VoterId derived(UUID clusterId, int nodeId) {
        var name = "varve voter " + clusterId + " " + nodeId;
        return new VoterId(nodeId, UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8)));
    }

    /** Returns this voter's name in the quorum: the node id and the first 8 digits of the directory id. */
    public String peerName() {
        return nodeId + "_" + directoryId.toString().substring(0, 8);
    }

    static VoterId parse(String text) {
        int at = text.indexOf('@');
        return new VoterId(
                Integer.parseInt(text.substring(0, Math.max(at, 0))), Uuids.fromText(text.substring(at + 1)));
    }

    @Override
    public String toString() {
        return nodeId + "@" + Uuids.toText(directoryId);
    }
}
