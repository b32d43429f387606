// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import io.varve.client.ConsumerRecord;
import io.varve.client.Delivery;

/**
 * A record as consumed, with what a format can show beside it. Immutable, as far as its key and value are.
 *
 * @param log the partition when the command started
 * @param index counts the records printed, from 0
 * @param deliveryCount 0 unless a queue has delivered the record
 */
record ReadRecord(ConsumerRecord<byte[], byte[]> record, Log log, long index, int deliveryCount) {
    private static final Log UNKNOWN_LOG = new Log(-1, -1, -1);

    ReadRecord(ConsumerRecord<byte[], byte[]> record, Log log, long index) {
        this(record, log, index, 0);
    }

    static ReadRecord of(Delivery<byte[], byte[]> delivery, long index) {
        return new ReadRecord(delivery.record(), UNKNOWN_LOG, index, delivery.deliveryCount());
    }

    /** @param lastStableOffset the high watermark if the command did not need the real one */
    record Log(long startOffset, long lastStableOffset, long highWatermark) {}
}
