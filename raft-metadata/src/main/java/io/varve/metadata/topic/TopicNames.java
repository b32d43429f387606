// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.topic;

import io.varve.metadata.image.FeatureRange;
import java.util.Optional;
import java.util.Set;

/** Validates topic names. */
public final class TopicNames {

    /** The maximum length of a name in characters. */
    public static final int MAX_LENGTH = 249;

    private static final String INTERNAL_PREFIX = "__";
    private static final String RESERVED_PREFIX = "__varve";
    private static final Set<String> RESERVED = Set.of(
            "__consumer_offsets",
            "__transaction_state",
            "__share_group_state",
            "__transactions",
            "__queue_state",
            "__mqtt_state");

    private TopicNames() {}

    /**
     * Returns whether the name belongs to an internal topic, present or future. The answer does not depend on the feature level: below
     * {@link FeatureRange#KAFKA_TOPICS}, no other topic whose name begins with {@code __} can exist.
     */
    public static boolean isReserved(String name) {
        return name.startsWith(INTERNAL_PREFIX) && (name.startsWith(RESERVED_PREFIX) || RESERVED.contains(name));
    }

    /**
     * Returns why a client cannot create a topic of this name in a cluster at this feature level; empty if it can. Refusals become part of the
     * metadata image, so the sentence for the lower levels must remain that of the earlier releases.
     */
    public static Optional<String> problemAt(int featureLevel, String name) {
        if (featureLevel < FeatureRange.KAFKA_TOPICS && name.startsWith(INTERNAL_PREFIX)) {
            return problem(name, true)
                    .or(() -> Optional.of("topic name \"" + name + "\": names beginning with \"" + INTERNAL_PREFIX
                            + "\" are kept for the cluster itself"));
        }
        return problem(name, false);
    }

    /**
     * Returns what is wrong with this name, as a sentence; empty if nothing is.
     *
     * @param internal whether a reserved name is acceptable
     */
    public static Optional<String> problem(String name, boolean internal) {
        if (name.isEmpty()) {
            return Optional.of("a topic's name must not be empty");
        }
        if (name.length() > MAX_LENGTH) {
            return Optional.of("topic name of " + name.length() + " characters, the most is " + MAX_LENGTH);
        }
        if (name.equals(".") || name.equals("..")) {
            return Optional.of("topic name \"" + name + "\" is reserved");
        }
        for (int i = 0; i < name.length(); i++) {
            if (!allowed(name.charAt(i))) {
                return Optional.of("topic name \"" + printable(name) + "\": character " + describe(name, i)
                        + " at position " + i + " is not one of A-Z a-z 0-9 . _ -");
            }
        }
        if (!internal && isReserved(name)) {
            return Optional.of("topic name \"" + name + "\" is reserved for an internal topic of the cluster");
        }
        return Optional.empty();
    }

    private static boolean allowed(char c) {
        return (c >= 'a' && c <= 'z')
                || (c >= 'A' && c <= 'Z')
                || (c >= '0' && c <= '9')
                || c == '.'
                || c == '_'
                || c == '-';
    }

    private static String describe(String name, int at) {
        int c = name.codePointAt(at);
        return c > 0x20 && c < 0x7f ? "'" + (char) c + "'" : String.format("U+%04X", c);
    }

    /** Replaces all characters other than printable ASCII, with which a name could forge a log line. */
    private static String printable(String name) {
        var out = new StringBuilder();
        name.codePoints().forEach(c -> out.append(c >= 0x20 && c < 0x7f ? Character.toString(c) : "?"));
        return out.toString();
    }
}
