// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The condition that a record's key has no record at or after the position up to which its writer has read (T31). It travels as the text
 * {@code TOPIC:TOPIC_ID:PARTITION:OFFSET:LEADER_EPOCH} in a header. <i>Immutable.</i>
 *
 * @param topicId in URL-safe base64
 * @param leaderEpoch that of the record before the offset, or of the leader that was read; 0 if there is no such record
 */
public record KeyCondition(String topic, String topicId, int partition, long offset, int leaderEpoch) {
    public static final String HEADER = "varve.if.unchanged";

    /** In place of an expected end offset, this says that the batch's records have conditions. A node of 0.6.0 refuses it. */
    public static final long AS_END_OFFSET = -2;

    /** The most conflicts that one refusal names. */
    public static final int CONFLICTS_MAX = 256;

    /** librdkafka prints ids in standard base64, and has the epoch -1 for none. */
    private static final Pattern TEXT =
            Pattern.compile("([\\w.-]{1,249}):([\\w+/-]{22}):(\\d{1,9}):(\\d{1,18}):(-1|\\d{1,9})");

    /** @throws IllegalArgumentException if the text is malformed */
    public static KeyCondition parse(String text) {
        Matcher parts = TEXT.matcher(text);
        if (!parts.matches()) {
            String shown = text.substring(0, Math.min(text.length(), 80)).replaceAll("\\p{Cntrl}", "?");
            throw new IllegalArgumentException(
                    "'" + shown + "' is not a read position of the form TOPIC:TOPIC_ID:PARTITION:OFFSET:LEADER_EPOCH");
        }
        return new KeyCondition(
                parts.group(1),
                parts.group(2).replace('+', '-').replace('/', '_'),
                Integer.parseInt(parts.group(3)),
                Long.parseLong(parts.group(4)),
                Math.max(0, Integer.parseInt(parts.group(5))));
    }

    /** Returns why a topic without the config refuses a condition. */
    public static String notEnabled(String topic) {
        return "a record has the header " + HEADER + ", but topic " + topic + " does not have key.conditions=true";
    }

    @Override
    public String toString() {
        return topic + ":" + topicId + ":" + partition + ":" + offset + ":" + leaderEpoch;
    }
}
