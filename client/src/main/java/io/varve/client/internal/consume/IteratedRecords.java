// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.consume;

import io.varve.client.internal.position.RecordsInProgress;
import java.util.AbstractList;
import java.util.Iterator;
import java.util.List;

/**
 * A poll's records of one partition, which note how far the application's loop has come. A consumer that closes with automatic commits cannot see
 * whether the loop has thrown, but a loop asks for the next record only when it has finished the previous one.
 */
final class IteratedRecords<T> extends AbstractList<T> {
    private final List<T> records;
    private final RecordsInProgress progress;

    /** A closing thread may see an older value, which only repeats records. */
    private int finished;

    IteratedRecords(List<T> records, RecordsInProgress progress) {
        this.records = records;
        this.progress = progress;
    }

    /** Finishes the records that the latest loop has left behind. */
    void finishIterated() {
        progress.finishFirst(finished);
    }

    @Override
    public Iterator<T> iterator() {
        Iterator<T> all = records.iterator();
        return new Iterator<>() {
            private int taken;

            @Override
            public boolean hasNext() {
                finished = taken;
                return all.hasNext();
            }

            @Override
            public T next() {
                finished = taken++;
                return all.next();
            }
        };
    }

    /** A copy says nothing about what was processed. */
    @Override
    public Object[] toArray() {
        return records.toArray();
    }

    @Override
    public T get(int index) {
        return records.get(index);
    }

    @Override
    public int size() {
        return records.size();
    }
}
