// SPDX-License-Identifier: Apache-2.0
import java.time.Duration;

/** What the load generator needs from a client library. A setting that the options omit keeps the library's default. */
interface LogClient extends AutoCloseable {
    /** Opens a producer with the options {@code batch}, {@code linger}, {@code buffer} and {@code codec}. */
    Writer writer(String topic, Options options, Outcome bulk);

    /** Opens a consumer at the start of all partitions. With a group that is not null, it subscribes and commits. */
    Reader reader(String topic, int partitions, String group);

    @Override
    void close();

    interface Outcome {
        /** The error is null if the record was acknowledged. */
        void completed(Exception error);
    }

    interface Handler {
        void received(int partition, long offset, byte[] value);
    }

    interface Writer {
        /** Sends with the one callback that the writer was opened with. The partition and the key may be null. */
        void send(Integer partition, byte[] key, byte[] value);

        /** Sends with a callback for this record alone. */
        void send(byte[] key, byte[] value, Outcome outcome);

        void flush();

        void close();
    }

    interface Reader {
        void poll(Duration timeout, Handler handler);

        int assignedPartitions();

        long endOffset(int partition);

        void rewind(int partition);

        void close();
    }
}
