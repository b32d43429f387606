// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import io.varve.client.ConsumerRecord;
import io.varve.client.Delivery;

/**
 * A consumed record, with the context that a format can print. Immutable, except for its byte arrays.
 *
 * @param log the partition's offsets when the command started
 * @param index the number of records printed before this one
 * @param deliveryCount 0 unless a queue has delivered the record
 */
record ReadRecord(ConsumerRecord<byte[], byte[]> record, Log log, long index, int deliveryCount) {
    static final Log UNKNOWN_LOG = new Log(-1, -1, -1);

    ReadRecord(ConsumerRecord<byte[], byte[]> record, Log log, long index) {
        this(record, log, index, 0);
    }

    static ReadRecord of(Delivery<byte[], byte[]> delivery, long index) {
        return new ReadRecord(delivery.record(), UNKNOWN_LOG, index, delivery.deliveryCount());
    }

    /**
     * @param lastStableOffset the high watermark if the command did not need the real one
     * @param partitionCount that of the topic, or 0 if it is unknown
     */
    record Log(long startOffset, long lastStableOffset, long highWatermark, int partitionCount) {
        Log(long startOffset, long lastStableOffset, long highWatermark) {
            this(startOffset, lastStableOffset, highWatermark, 0);
        }

        Log inTopicOf(int partitions) {
            return new Log(startOffset, lastStableOffset, highWatermark, partitions);
        }
    }
}
