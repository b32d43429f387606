// SPDX-License-Identifier: Apache-2.0
package io.varve.group;

/**
 * What a group id is used for, according to its coordinator. A queue that only native workers have used has no share group, so its type
 * is {@link Type#NONE}. <i>Immutable.</i>
 */
public record GroupUse(Type type, int members) {
    public static final GroupUse NONE = new GroupUse(Type.NONE, 0);

    /** The kinds of group. Groups with the classic protocol are consumer groups. */
    public enum Type {
        NONE,
        CONSUMER,
        SHARE
    }
}
