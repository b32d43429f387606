// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Set;

/**
 * The records that one poll returned, grouped by partition and in offset order within each partition. <i>Immutable.</i>
 */
public final class ConsumerRecords<K, V> implements Iterable<ConsumerRecord<K, V>> {
    private final Map<TopicPartition, List<ConsumerRecord<K, V>>> byPartition;
    private final int count;

    /** Wraps the given records. The lists are not copied, so the caller must not modify them afterwards. */
    public ConsumerRecords(Map<TopicPartition, List<ConsumerRecord<K, V>>> byPartition) {
        this.byPartition = Collections.unmodifiableMap(new LinkedHashMap<>(byPartition));
        this.count = byPartition.values().stream().mapToInt(List::size).sum();
    }

    /** Returns the number of records in all partitions. */
    public int count() {
        return count;
    }

    /** Returns true if there are no records. */
    public boolean isEmpty() {
        return count == 0;
    }

    /** Returns the partitions that have at least one record in this result. */
    public Set<TopicPartition> partitions() {
        return byPartition.keySet();
    }

    /** Returns the records of one partition, or an empty list if there are none. */
    public List<ConsumerRecord<K, V>> records(TopicPartition partition) {
        return Collections.unmodifiableList(byPartition.getOrDefault(partition, List.of()));
    }

    /** Iterates over all records, one partition after another. */
    @Override
    public Iterator<ConsumerRecord<K, V>> iterator() {
        Iterator<List<ConsumerRecord<K, V>>> partitions = byPartition.values().iterator();
        return new Iterator<>() { // It is lazy, because automatic commits follow the iterators of the lists.
            private Iterator<ConsumerRecord<K, V>> records = Collections.emptyIterator();

            @Override
            public boolean hasNext() {
                while (!records.hasNext() && partitions.hasNext()) {
                    records = partitions.next().iterator();
                }
                return records.hasNext();
            }

            @Override
            public ConsumerRecord<K, V> next() {
                if (!hasNext()) {
                    throw new NoSuchElementException();
                }
                return records.next();
            }
        };
    }
}
