// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.load;

import java.time.Duration;
import java.util.List;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/** What {@link QueueLoad} needs from a system's client. A queue is named after its topic. */
interface QueueDriver extends AutoCloseable {
    /** The number of partitions, or of RabbitMQ's quorum queues. */
    int PARTITIONS = 6;

    /** How long {@link Worker#receive} waits for a record. */
    Duration WAIT = Duration.ofMillis(500);

    /** Creates the queue with the system's defaults. Only Varve's client can order it by key. */
    void createQueue(String topic, boolean isOrdered) throws Exception;

    /** Opens a producer with those of the options {@code batch}, {@code linger}, {@code buffer} and {@code codec} that are set. */
    Writer writer(String topic, Options options, Outcome bulk) throws Exception;

    /** Returns worker {@code index} of {@code workers}. It has its own connections, as a separate process would. */
    Worker worker(String topic, int index, int workers, int maxRecords) throws Exception;

    interface Outcome {
        /** The error is null if the record was acknowledged. */
        void completed(@Nullable Exception error);
    }

    /** A producer whose records the system replicates and confirms. */
    interface Writer extends AutoCloseable {
        /**
         * Sends with the one callback that the writer was opened with.
         *
         * @param dueMillis the wall-clock time before which Varve must not deliver the record, or 0
         */
        void send(@Nullable Integer partition, byte @Nullable [] key, byte[] value, long dueMillis) throws Exception;

        /** Waits until all records are confirmed. */
        void flush() throws Exception;
    }

    /** Confined to one thread. */
    interface Worker extends AutoCloseable {
        /** Returns the values of the next records, or none. The caller accepts them before it asks for more. */
        List<byte[]> receive() throws Exception;

        /** Acknowledges the received records, without waiting. */
        void accept() throws Exception;

        /** Acknowledges the received records, waits, and reports the index of each whose acknowledgement is confirmed. */
        void acceptAndConfirm(IntConsumer confirmed) throws Exception;
    }
}
