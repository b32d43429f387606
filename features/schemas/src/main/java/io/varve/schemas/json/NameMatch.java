// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.json;

import java.util.Set;

/** What is known about a pattern and a name without evaluating the pattern (R10): a literal prefix, as in {@code ^x-}, is compared as text. */
enum NameMatch {
    YES,
    NO,
    UNKNOWN;

    private static final Set<String> ANY_REST = Set.of("", ".*");

    static NameMatch of(String pattern, String name, Budget steps) {
        String prefix = prefix(pattern, steps);
        if (!name.startsWith(prefix)) {
            return NO;
        }
        return ANY_REST.contains(pattern.substring(pattern.startsWith("^") ? 1 + prefix.length() : 0)) ? YES : UNKNOWN;
    }

    static boolean mayOverlap(String pattern, String other, Budget steps) {
        String first = prefix(pattern, steps);
        String second = prefix(other, steps);
        return first.startsWith(second) || second.startsWith(first);
    }

    private static String prefix(String pattern, Budget steps) {
        steps.spend(1 + pattern.length() / 64);
        if (!pattern.startsWith("^") || pattern.contains("|")) {
            return "";
        }
        int end = 1;
        while (end < pattern.length()
                && (Character.isLetterOrDigit(pattern.charAt(end)) || "_-:/@".indexOf(pattern.charAt(end)) >= 0)) {
            end++;
        }
        boolean lastIsOptional = end > 1 && end < pattern.length() && "*?{".indexOf(pattern.charAt(end)) >= 0;
        return pattern.substring(1, lastIsOptional ? end - 1 : end);
    }
}
