// SPDX-License-Identifier: Apache-2.0
import java.time.Duration;
import java.util.List;
import java.util.function.IntConsumer;

/** The operations that {@link QueueLoad} needs from a system's client, on one new queue. */
interface QueueClient extends AutoCloseable {
    /** The number of partitions, or of RabbitMQ's quorum queues. */
    int PARTITIONS = 6;

    /** Kafka's default. Workers are sent stored batches, so both producers must write batches of the same size. */
    int BATCH_BYTES = 16 << 10;

    /** How long {@link Worker#receive} waits for a record. */
    Duration WAIT = Duration.ofMillis(500);

    Sender sender(Duration linger) throws Exception;

    /** Returns worker {@code index} of {@code workers}. It has its own connections, as a separate process would. */
    Worker worker(int index, int workers, int maxRecords) throws Exception;

    /**
     * A record to send.
     *
     * @param key null if the record has none
     * @param dueMillis the wall-clock time before which it must not be delivered, or 0
     */
    record Message(int partition, byte[] key, byte[] value, long dueMillis) {}

    /** A producer whose records the system replicates and confirms. It throws if a record cannot be stored. */
    interface Sender extends AutoCloseable {
        void send(Message message) throws Exception;

        /** Waits until all records are confirmed. */
        void flush() throws Exception;
    }

    /** <i>Confined to one thread.</i> */
    interface Worker extends AutoCloseable {
        /** Returns the values of the next records, or none. The caller accepts them before it asks for more. */
        List<byte[]> receive() throws Exception;

        /** Acknowledges the received records, without waiting. */
        void accept() throws Exception;

        /** Acknowledges the received records, waits, and reports the index of each whose acknowledgement is confirmed. */
        void acceptAndConfirm(IntConsumer confirmed) throws Exception;
    }
}
