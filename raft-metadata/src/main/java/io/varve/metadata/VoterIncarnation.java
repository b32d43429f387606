// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata;

/**
 * Incarnation numbers of a voter's directory, by which the other voters recognize an older copy of it. A new incarnation begins at each start and
 * every minute after that, so that a copy of a long-running node also becomes outdated. The upper 32 bits are a counter. The lower 32 bits are
 * random, so that two copies of a directory do not continue with the same incarnation.
 */
public final class VoterIncarnation {

    /** The value for a directory that has had no incarnation yet. */
    public static final long NONE = 0;

    private VoterIncarnation() {}

    /** Returns the next incarnation. */
    public static long after(long incarnation, int random) {
        return (incarnation >>> Integer.SIZE) + 1 << Integer.SIZE | Integer.toUnsignedLong(random);
    }

    /**
     * Returns whether the incarnation recorded for a voter shows that it is starting from an older copy of its directory. The new incarnation may
     * already be recorded if the voter missed the response.
     *
     * @param last the voter's last admitted incarnation, according to its directory
     */
    public static boolean isOlderCopy(long recorded, long last, long next) {
        return recorded >>> Integer.SIZE > last >>> Integer.SIZE && recorded != next;
    }
}
