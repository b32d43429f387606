// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Records that are appended together, and only if their partition ends at the expected offset, or their key has not changed.
 * Create one with {@link ProducerRecord#expectOffset} or {@link ProducerRecord#ifUnchangedSince}, and send it with {@link Producer#sendIf}. <i>Immutable.</i>
 *
 * <p>The constructor throws {@link IllegalArgumentException} if the offset is negative, or the records are none or are
 * for different topics.
 *
 * @param <K> the type of the keys
 * @param <V> the type of the values
 * @param expectedOffset the offset that the first record must get; transaction markers take offsets too
 * @param records the records, which form one batch. Their partition numbers or keys must lead to the same partition,
 *     and a record with neither follows the others
 * @param unchangedSince if it is not null, it replaces the expected offset: the records share one key, which must have no
 *     record at or after this position
 */
public record ConditionalAppend<K, V>(
        long expectedOffset,
        List<ProducerRecord<K, V>> records,
        @Nullable ReadPosition unchangedSince) {
    /** Creates an append whose condition is the end of its partition. */
    public ConditionalAppend(long expectedOffset, List<ProducerRecord<K, V>> records) {
        this(expectedOffset, records, null);
    }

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
        if (unchangedSince != null && !unchangedSince.topic().equals(topics.get(0))) {
            throw new IllegalArgumentException("the position is in topic " + unchangedSince.topic()
                    + ", but the records are for " + topics.get(0) + ": use a position in their own topic");
        }
    }

    /** Returns a copy with one more record at the end. */
    public ConditionalAppend<K, V> and(ProducerRecord<K, V> record) {
        List<ProducerRecord<K, V>> more = new ArrayList<>(records);
        more.add(record);
        return new ConditionalAppend<>(expectedOffset, more, unchangedSince);
    }
}
