// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.reader;

import io.varve.client.internal.position.Position;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** What the group has processed, and the invariants that it must keep. It never asks a reader's core what it has done. */
final class ReaderLedger {
    /** The offset from which the group owes the records of a log. */
    private final Map<ModelLog, Long> firstStarts = new HashMap<>();

    private final Set<Long> processed = new HashSet<>();
    private final Set<Long> reported = new HashSet<>();
    private final boolean isOnce;
    private final Map<String, Long> counts;

    /** @param isOnce whether a record must not be processed twice */
    ReaderLedger(boolean isOnce, Map<String, Long> counts) {
        this.isOnce = isOnce;
        this.counts = counts;
    }

    void count(String what) {
        counts.merge(what, 1L, Long::sum);
    }

    /** Notes that a reader is ready at this offset, or that the partition has appeared under the group. */
    void started(ModelLog log, long offset) {
        firstStarts.putIfAbsent(log, offset);
    }

    /** Records that get the offsets of truncated ones come after the group's start too. */
    void truncated(ModelLog log) {
        firstStarts.computeIfPresent(log, (same, offset) -> Math.min(offset, log.end()));
    }

    /** Notes a finished call, or the committed output of a transform. */
    void processed(long id) {
        count("records processed");
        if (!processed.add(id)) {
            count("records repeated");
            check(!isOnce, "I65: record " + id + " was processed twice");
        }
    }

    /** A report covers the records that are gone by then. */
    void lossReported(ModelLog log) {
        count("losses reported");
        log.entries.subList(0, log.start).forEach(entry -> reported.add(entry.id()));
    }

    /** A position that the leader would refuse as truncated passes nothing. */
    void checkCommitted(ModelLog log, Position committed) {
        if (committed.offset() <= log.end() && log.divergence(committed) == null) {
            requireProcessed(log, committed.offset(), "I64: the committed offset " + committed.offset() + " passes ");
        }
    }

    void checkEnd(List<ModelLog> logs, Map<Integer, Position> committed) {
        for (ModelLog log : logs) {
            Position position = committed.get(log.partition);
            check(
                    position != null && position.offset() == log.end(),
                    "L21: " + log + " ends at " + log.end() + ", but the idle group is at " + position);
            requireProcessed(log, log.end(), "I63: the group has neither processed nor reported ");
        }
    }

    private void requireProcessed(ModelLog log, long end, String violation) {
        for (long offset = firstStarts.getOrDefault(log, end); offset < end; offset++) {
            long id = log.entries.get((int) offset).id();
            if (id != 0 && !processed.contains(id) && !reported.contains(id)) {
                // A trim to exactly a reader's offset also removes the epochs that would show it a truncation.
                check(offset < log.start && offset < log.formerEnd, violation + "offset " + offset + " of " + log);
                count("records exempted");
                reported.add(id);
            }
        }
    }

    private static void check(boolean holds, String violation) {
        if (!holds) {
            throw new AssertionError(violation);
        }
    }
}
