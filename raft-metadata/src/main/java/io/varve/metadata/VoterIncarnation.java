// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata;

/**
 * The lives of a voter's directory, by which the other voters recognise an older copy of it. One begins with each start
 * and, so that a copy of a node that runs for months grows old as well, every minute after that. It is a number: the upper
 * half counts, the lower one is made up by chance, so that two copies of a directory never go on with the same life.
 */
public final class VoterIncarnation {

    /** Of a directory that has not lived yet. */
    public static final long NONE = 0;

    private VoterIncarnation() {}

    /** The life after this one. */
    public static long after(long life, int chance) {
        return (life >>> Integer.SIZE) + 1 << Integer.SIZE | Integer.toUnsignedLong(chance);
    }

    /**
     * Whether who noted a life of a voter knows by it that the voter now begins another one from an older copy. The one
     * that begins may be noted already: its voter did not hear the answer.
     *
     * @param last the last one with which the voter took part, as its directory knows
     */
    public static boolean isOlderCopy(long noted, long last, long begins) {
        return noted >>> Integer.SIZE > last >>> Integer.SIZE && noted != begins;
    }
}
