// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.load;

import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Generates load through one protocol's client library. Every workload runs on each driver with the same records. */
interface Driver extends QueueDriver {
    static Driver open(String library, String servers) {
        return switch (library) {
            case "varve" -> new GrpcDriver(servers);
            case "kafka" -> new KafkaDriver(servers);
            default -> throw new IllegalArgumentException("there is no client " + library);
        };
    }

    @Override
    LogWriter writer(String topic, Options options, Outcome bulk);

    /** Opens a consumer at the start of all partitions. With a group, it subscribes and commits. */
    Reader reader(String topic, int partitions, @Nullable String group);

    /** Returns a function that commits one transaction, with the value in each of the partitions that it is given. */
    Consumer<List<Integer>> committer(String topic, String transactionalId, byte[] value);

    /** Starts to copy a topic exactly once. Closing the result commits its last transaction. */
    AutoCloseable copy(String input, String output, String stateDirectory, Runnable onRecord);

    interface Handler {
        void received(int partition, long offset, byte[] value);
    }

    interface LogWriter extends Writer {
        /** Sends with a callback for this record alone. */
        void send(byte @Nullable [] key, byte[] value, Outcome outcome);
    }

    interface Reader extends AutoCloseable {
        void poll(Duration timeout, Handler handler);

        int assignedPartitions();

        long endOffset(int partition);

        void rewind(int partition);
    }
}
