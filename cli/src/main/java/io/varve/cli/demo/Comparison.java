// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.demo;

import io.varve.cli.Units;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The result of comparing observed records with acknowledged ones. Immutable.
 *
 * @param records all observed records
 * @param lost records that were acknowledged but not observed
 * @param duplicated repeated observations of a record
 * @param different records with the wrong value, partition or offset
 * @param outOfOrder records observed after a later record of the same partition
 * @param neverSent records that were never sent
 */
record Comparison(long records, long lost, long duplicated, long different, long outOfOrder, long neverSent) {

    boolean isClean() {
        return isComplete() && duplicated == 0;
    }

    /** Returns whether there are no discrepancies other than duplicates. */
    boolean isComplete() {
        return lost == 0 && different == 0 && outOfOrder == 0 && neverSent == 0;
    }

    /** Describes the discrepancies, or returns "nothing lost, nothing duplicated". */
    String discrepancies() {
        Map<String, Long> discrepancies = new LinkedHashMap<>();
        discrepancies.put("lost", lost);
        discrepancies.put("duplicated", duplicated);
        discrepancies.put("different", different);
        discrepancies.put("out of order", outOfOrder);
        discrepancies.put("never sent", neverSent);
        return isClean()
                ? "nothing lost, nothing duplicated"
                : discrepancies.entrySet().stream()
                        .filter(entry -> entry.getValue() > 0)
                        .map(entry -> Units.grouped(entry.getValue()) + " " + entry.getKey())
                        .collect(Collectors.joining(", "));
    }
}
