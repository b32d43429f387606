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
 * @param strangers records that were never sent
 */
record Comparison(long records, long lost, long duplicated, long different, long outOfOrder, long strangers) {

    boolean isClean() {
        return isComplete() && duplicated == 0;
    }

    /** Returns whether there are no discrepancies other than duplicates. */
    boolean isComplete() {
        return lost == 0 && different == 0 && outOfOrder == 0 && strangers == 0;
    }

    /** Describes the discrepancies, or returns "nothing lost, nothing duplicated". */
    String wrongs() {
        Map<String, Long> wrongs = new LinkedHashMap<>();
        wrongs.put("lost", lost);
        wrongs.put("duplicated", duplicated);
        wrongs.put("different", different);
        wrongs.put("out of order", outOfOrder);
        wrongs.put("never sent", strangers);
        return isClean()
                ? "nothing lost, nothing duplicated"
                : wrongs.entrySet().stream()
                        .filter(wrong -> wrong.getValue() > 0)
                        .map(wrong -> Units.grouped(wrong.getValue()) + " " + wrong.getKey())
                        .collect(Collectors.joining(", "));
    }
}
