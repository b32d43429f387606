// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.demo;

import io.varve.cli.Console;
import io.varve.cli.Failures;
import io.varve.cli.Units;
import java.util.Map;

/**
 * The result of the demo. Immutable.
 *
 * @param read the comparison for the consumer group, which may read uncommitted offsets again after a member is killed
 * @param replicas the comparison for each node's log
 */
record Verdict(
        SentRecords ledger, Pauses pauses, double startSeconds, Comparison read, Map<String, Comparison> replicas) {

    /** Prints the summary; true if everything was acknowledged and read, and is in each log once. */
    boolean print(Console console) {
        long lost = read.lost();
        long duplicated = 0;
        for (Comparison replica : replicas.values()) {
            lost = Math.max(lost, replica.lost());
            duplicated = Math.max(duplicated, replica.duplicated());
        }
        line(
                console,
                "acknowledged",
                Units.grouped(ledger.acknowledgedCount()) + " of " + Units.grouped(ledger.records())
                        + (ledger.failedCount() == 0 ? "" : ", failed " + Units.grouped(ledger.failedCount())));
        line(console, "read", Units.grouped(read.records() - read.duplicated()));
        line(
                console,
                "read again",
                Units.grouped(read.duplicated())
                        + (read.duplicated() == 0 ? "" : ", not committed when their consumer was killed"));
        line(console, "lost", Units.grouped(lost));
        line(console, "duplicated", Units.grouped(duplicated));
        line(
                console,
                "longest pause",
                Units.grouped(pauses.longestMillis()) + "ms, in partition " + pauses.longestPartition());
        line(console, "three nodes up", Units.seconds(startSeconds));
        boolean clean = ledger.acknowledgedCount() == ledger.records()
                && ledger.failedCount() == 0
                && read.isComplete()
                && replicas.values().stream().allMatch(Comparison::isClean);
        replicas.forEach((name, replica) -> line(
                console, "log of " + name, Units.grouped(replica.records()) + " records, " + replica.discrepancies()));
        if (!clean) {
            printErrors(console);
        }
        return clean;
    }

    private void printErrors(Console console) {
        Throwable failure = ledger.firstFailure();
        if (failure != null) {
            console.err().println("error: SEND_FAILED: " + Failures.of(failure).message());
        }
        if (ledger.acknowledgedCount() != ledger.records() && failure == null) {
            console.err()
                    .println("error: NOT_ACKNOWLEDGED: "
                            + Units.grouped(ledger.records() - ledger.acknowledgedCount())
                            + " records were not acknowledged");
        }
        if (!read.isComplete()) {
            console.err().println("error: LOG_DIFFERS: the records that the group read: " + read.discrepancies());
        }
        replicas.forEach((name, replica) -> {
            if (!replica.isClean()) {
                console.err().println("error: LOG_DIFFERS: the log of " + name + ": " + replica.discrepancies());
            }
        });
    }

    private static void line(Console console, String name, String value) {
        console.println("%-15s %s".formatted(name, value));
    }
}
