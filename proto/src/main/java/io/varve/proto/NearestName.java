// SPDX-License-Identifier: Apache-2.0
package io.varve.proto;

import java.util.Collection;
import java.util.Comparator;
import java.util.Optional;

/** Finds the name that a mistyped word probably means. Stateless. */
public final class NearestName {
    private NearestName() {}

    /** Returns the closest candidate that differs in at most a third of the word, or that starts with the word. */
    public static Optional<String> of(String word, Collection<String> candidates) {
        return within(Math.max(1, word.length() / 3), word, candidates);
    }

    /** Like {@link #of}, but half of the name may differ, because a whole segment of a dotted name is often wrong. */
    public static Optional<String> ofSetting(String name, Collection<String> candidates) {
        return within(Math.max(2, name.length() / 2), name, candidates);
    }

    private static Optional<String> within(int maxEdits, String word, Collection<String> candidates) {
        return candidates.stream()
                .filter(candidate ->
                        edits(word, candidate) <= maxEdits || (word.length() >= 2 && candidate.startsWith(word)))
                .min(Comparator.comparingInt((String candidate) -> edits(word, candidate))
                        .thenComparing(Comparator.naturalOrder()));
    }

    /** Counts the insertions, deletions, replacements and swaps of adjacent characters between two words. */
    static int edits(String a, String b) {
        int[][] cost = new int[a.length() + 1][b.length() + 1];
        for (int i = 0; i <= a.length(); i++) {
            for (int j = 0; j <= b.length(); j++) {
                if (i == 0 || j == 0) {
                    cost[i][j] = i + j;
                    continue;
                }
                int replaced = cost[i - 1][j - 1] + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
                cost[i][j] = Math.min(replaced, 1 + Math.min(cost[i - 1][j], cost[i][j - 1]));
                boolean swapped =
                        i > 1 && j > 1 && a.charAt(i - 1) == b.charAt(j - 2) && a.charAt(i - 2) == b.charAt(j - 1);
                if (swapped) {
                    cost[i][j] = Math.min(cost[i][j], cost[i - 2][j - 2] + 1);
                }
            }
        }
        return cost[a.length()][b.length()];
    }
}
