// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

/** When the leader acknowledges a producer's records. Corresponds to Kafka's {@code acks} setting. */
public enum Acks {
    /**
     * {@code acks=0}: the leader sends no acknowledgement. A send completes when the record has been handed to the
     * connection. If the leader rejects the record, the producer only logs a warning.
     */
    NONE("0"),
    /**
     * {@code acks=1}: the leader acknowledges a record once it has stored it, on disk or in the page cache according to
     * the topic's {@code durability}. The record can be lost if the leader fails.
     */
    LEADER("1"),
    /**
     * {@code acks=all}: the leader acknowledges a record once it is committed, which means that at least
     * {@code min.insync.replicas} replicas have stored it. This is the default.
     */
    ALL("all");

    private final String text;

    Acks(String text) {
        this.text = text;
    }

    /**
     * Parses one of Kafka's values: {@code 0}, {@code 1}, {@code all} or {@code -1}.
     *
     * @throws IllegalArgumentException for any other text
     */
    public static Acks parse(String text) {
        return switch (text) {
            case "0" -> NONE;
            case "1" -> LEADER;
            case "all", "-1" -> ALL;
            default -> throw new IllegalArgumentException("acks=" + text + " is not one of 0, 1, all");
        };
    }

    /** Returns {@code 0}, {@code 1} or {@code all}, which {@link #parse} accepts. */
    @Override
    public String toString() {
        return text;
    }
}
