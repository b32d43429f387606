// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import io.varve.record.KeyCondition;

/**
 * How far a reader has read one partition. It is the condition of {@link ProducerRecord#ifUnchangedSince}. Get one from
 * {@link Consumer#readPosition}. <i>Immutable.</i>
 *
 * @param topicId the topic's id as text, which tells a recreated topic from the one that was read
 * @param offset the next offset to read
 * @param leaderEpoch the epoch of the record before that offset, or 0 if there is none
 */
public record ReadPosition(String topic, String topicId, int partition, long offset, int leaderEpoch) {
    /**
     * Parses the result of {@link #toString}, or the position that {@code varve get} prints.
     *
     * @throws IllegalArgumentException if the text is malformed
     */
    public static ReadPosition parse(String text) {
        KeyCondition parsed = KeyCondition.parse(text);
        return new ReadPosition(
                parsed.topic(), parsed.topicId(), parsed.partition(), parsed.offset(), parsed.leaderEpoch());
    }

    /** Returns the value of the header {@code varve.if.unchanged}, with which any other client states the same condition. */
    @Override
    public String toString() {
        return new KeyCondition(topic, topicId, partition, offset, leaderEpoch).toString();
    }
}
