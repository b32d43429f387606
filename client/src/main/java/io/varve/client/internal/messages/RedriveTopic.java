// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.messages;

import io.varve.client.ConsumerRecord;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.NoSuchElementException;
import java.util.UUID;

/** The topic through which dead letters return to one consumer group, and to no other. */
public final class RedriveTopic {
    /** The beginning of the names of the headers that describe a dead letter. */
    public static final String HEADER_PREFIX = "varve.dlq.";

    private static final String PREFIX = "redrive.";
    private static final int GROUP_CHARACTERS_MAX = 200;

    private RedriveTopic() {}

    /** A group id that is not valid in a topic's name is replaced by its digest. */
    public static String of(String group) {
        return PREFIX
                + (group.length() <= GROUP_CHARACTERS_MAX && group.matches("[\\w.-]+")
                        ? group
                        : UUID.nameUUIDFromBytes(group.getBytes(StandardCharsets.UTF_8)));
    }

    /** Returns the key of a dead letter whose record has none, for a topic that needs one. */
    public static byte[] substituteKey(String group, ConsumerRecord<?, ?> original) {
        return (group + "/" + original.topicPartition() + "@" + original.offset()).getBytes(StandardCharsets.UTF_8);
    }

    /** Returns the record that a dead letter stands for, or the dead letter itself if its headers do not say. */
    public static ConsumerRecord<byte[], byte[]> original(ConsumerRecord<byte[], byte[]> letter, String group) {
        try {
            var placed = new ConsumerRecord<byte[], byte[]>(
                    header(letter, "topic"),
                    Integer.parseInt(header(letter, "partition")),
                    Long.parseLong(header(letter, "offset")),
                    Long.parseLong(header(letter, "timestamp")),
                    0,
                    letter.key(),
                    letter.value(),
                    letter.headers());
            return Arrays.equals(letter.key(), substituteKey(group, placed))
                    ? new ConsumerRecord<>(
                            placed.topic(),
                            placed.partition(),
                            placed.offset(),
                            placed.timestampMs(),
                            0,
                            null,
                            placed.value(),
                            placed.headers())
                    : placed;
        } catch (IllegalArgumentException | NoSuchElementException e) {
            return letter;
        }
    }

    private static String header(ConsumerRecord<?, ?> letter, String name) {
        return letter.header(HEADER_PREFIX + name).orElseThrow();
    }
}
