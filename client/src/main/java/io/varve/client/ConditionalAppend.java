// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.ArrayList;
import java.util.List;

/**
 * Records that are appended together, and only if their partition ends at the expected offset. Create one with
 * {@link ProducerRecord#expectOffset}, and send it with {@link Producer#sendIf}. <i>Immutable.</i>
 *
 * <p>The constructor throws {@link IllegalArgumentException} if the offset is negative, or the records are none or are
 * for different topics.
 *
 * @param <K> the type of the keys
 * @param <V> the type of the values
 * @param expectedOffset the offset that the first record must get; transaction markers take offsets too
 * @param records the records, which form one batch. Their partition numbers or keys must lead to the same partition,
 *     and a record with neither follows the others
 */
public record ConditionalAppend<K, V>(long expectedOffset, List<ProducerRecord<K, V>> records) {
    public ConditionalAppend {
        records = List.copyOf(records);
        if (expectedOffset < 0) {
            throw new IllegalArgumentException("the expected offset is " + expectedOffset
                    + ", but offsets start at 0: expect 0 for an empty partition");
        }
        List<String> topics =
                records.stream().map(ProducerRecord::topic).distinct().toList();
        if (topics.size() != 1) {
            throw new IllegalArgumentException(
                    "a conditional append needs records of exactly one topic, but its topics are " + topics);
        }
    }

    /** Returns a copy with one more record at the end. */
    public ConditionalAppend<K, V> and(ProducerRecord<K, V> record) {
        List<ProducerRecord<K, V>> more = new ArrayList<>(records);
        more.add(record);
        return new ConditionalAppend<>(expectedOffset, more);
    }
}
