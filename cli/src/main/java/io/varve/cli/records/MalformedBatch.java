// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import io.varve.client.TopicPartition;
import io.varve.client.errors.CorruptRecordException;

/** A stored batch at which a consumer has stopped, and the offset after it. */
record MalformedBatch(TopicPartition partition, long endOffset) {
    /** Rethrows the exception if it does not say where the batch ends. */
    static MalformedBatch of(CorruptRecordException failure) {
        String topic = failure.metadata().get("topic");
        String partition = failure.metadata().get("partition");
        String endOffset = failure.metadata().get("batchEndOffset");
        if (topic == null || partition == null || endOffset == null) {
            throw failure;
        }
        return new MalformedBatch(TopicPartition.of(topic, Integer.parseInt(partition)), Long.parseLong(endOffset));
    }
}
