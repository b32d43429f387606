// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.link;

/** The versions of the peer protocol that a node supports. Both bounds are inclusive. */
public record ProtocolRange(int minVersion, int maxVersion) {
    /** The versions that this build supports. */
    public static final ProtocolRange CURRENT = new ProtocolRange(1, 1);

    public ProtocolRange {
        if (minVersion < 1 || maxVersion < minVersion) {
            throw new IllegalArgumentException(
                    "the protocol version range " + minVersion + " to " + maxVersion + " is invalid");
        }
    }

    /** Returns the highest version in both ranges, or 0 if there is none. */
    public int common(ProtocolRange other) {
        int highest = Math.min(maxVersion, other.maxVersion);
        return highest >= Math.max(minVersion, other.minVersion) ? highest : 0;
    }
}
