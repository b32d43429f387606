// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

/**
 * Detects a candidate whose election has ended without a result. Ratis leaves it in that state if it cannot store its own vote, and starts no
 * further election, so a quorum of such voters would never get a leader. <i>Confined to the watchdog's thread.</i>
 */
final class AbandonedElection {
    private static final String ELECTION_THREAD = "LeaderElection";
    /** A new candidate has no thread for a moment. */
    private static final int CHECKS = 3;

    private final ThreadGroup threads;
    private int checks;

    /** @param threads all threads of the voter */
    AbandonedElection(ThreadGroup threads) {
        this.threads = threads;
    }

    /** Returns whether several consecutive checks have found a candidate without an election. */
    boolean check(boolean isCandidate) {
        checks = isCandidate && RatisShutdown.named(threads, ELECTION_THREAD).isEmpty() ? checks + 1 : 0;
        return checks >= CHECKS;
    }

    static RaftStartException failure() {
        return new RaftStartException(
                RaftStartException.Kind.TRANSIENT,
                "its election has failed",
                "an earlier line of the log has the cause");
    }
}
