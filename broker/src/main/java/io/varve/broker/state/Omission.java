// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.state;

/**
 * Why a {@link StateKind} has left an entry out. <i>Immutable.</i>
 *
 * @param why the end of a sentence, for operators only
 */
public record Omission(Cause cause, String why) {
    /** C5 */
    public static final Omission KEPT_SUPER_USER =
            new Omission(Cause.KEPT_SUPER_USER, "it is a super user of this cluster, and keeps its password");

    /** X17, O18 */
    public static final Omission KEPT_QUEUE =
            new Omission(Cause.KEPT_QUEUE, "the queue belongs to this cluster, and keeps its configs");

    /** C5 */
    public static final Omission NOT_ENFORCED = new Omission(
            Cause.NOT_ENFORCED, "the source enforces ACLs and this cluster does not; run `varve acl mode enforce`");

    /** What callers decide by. */
    public enum Cause {
        /** This cluster has a super user of that name. */
        KEPT_SUPER_USER,
        /** This cluster has promoted the queue, or had it before the restore. */
        KEPT_QUEUE,
        /** Only an operator changes the ACL mode. */
        NOT_ENFORCED,
        /** Any other cause. Another attempt can succeed once it is corrected. */
        REFUSED
    }

    public static Omission refused(String why) {
        return new Omission(Cause.REFUSED, why);
    }
}
