// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

/**
 * The advertised addresses of a voter, written {@code ID@HOST:RAFT_PORT:PEER_PORT}. <i>Immutable.</i>
 *
 * @param raft the address for Raft traffic between voters
 * @param peer the address for all other calls between nodes
 */
public record VoterAddress(int nodeId, HostPort raft, HostPort peer) {

    /** Parses {@code ID@HOST:RAFT_PORT:PEER_PORT}, or throws an IllegalArgumentException whose message follows the setting's name. */
    static VoterAddress parse(String text) {
        String stripped = text.strip();
        int at = stripped.indexOf('@');
        int colon = stripped.lastIndexOf(':');
        // An IPv6 address is in brackets, so the last two colons must come after the closing bracket.
        int before = colon < 1 ? -1 : stripped.lastIndexOf(':', colon - 1);
        if (at < 1 || before < at || stripped.indexOf(']') > before) {
            throw new IllegalArgumentException("must be ID@HOST:RAFT_PORT:PEER_PORT, but is '" + text + "'");
        }
        return new VoterAddress(
                id(stripped.substring(0, at), text),
                HostPort.parse(stripped.substring(at + 1, colon)),
                HostPort.parse(stripped.substring(at + 1, before) + stripped.substring(colon)));
    }

    private static int id(String id, String text) {
        try {
            int parsed = Integer.parseInt(id);
            if (parsed >= 1) {
                return parsed;
            }
        } catch (NumberFormatException e) {
            // The exception below covers this case.
        }
        throw new IllegalArgumentException("must begin with a node id of at least 1, but is '" + text + "'");
    }

    @Override
    public String toString() {
        return nodeId + "@" + raft + ":" + peer.port();
    }
}
