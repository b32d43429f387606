// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.audit;

import io.varve.tools.Ledger;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/**
 * What the workers of one process have seen, in a file that survives the process. Times are {@link System#nanoTime},
 * which all processes of a Linux machine share.
 */
final class Journal {
    static final int EVENT_BYTES = 1 + Integer.BYTES + 2 * Long.BYTES;

    enum Type {
        DELIVERED,
        /** The worker has finished the job, and is about to accept it. */
        FINISHED,
        /** An accept or a reject is confirmed. */
        CONFIRMED
    }

    private final FileChannel file;

    Journal(Path path) throws IOException {
        file = FileChannel.open(path, StandardOpenOption.CREATE_NEW, StandardOpenOption.APPEND);
    }

    /** @param sinceNanos the earliest time at which the queue can have given a delivered job to this worker */
    synchronized void write(Type type, List<Integer> jobs, long sinceNanos) {
        ByteBuffer bytes = ByteBuffer.allocate(jobs.size() * EVENT_BYTES);
        long now = System.nanoTime();
        jobs.forEach(job ->
                bytes.put((byte) type.ordinal()).putInt(job).putLong(sinceNanos).putLong(now));
        try {
            for (bytes.flip(); bytes.hasRemaining(); ) {
                file.write(bytes);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static void read(Path path, Ledger ledger) throws IOException {
        for (ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(path)); bytes.remaining() >= EVENT_BYTES; ) {
            Type type = Type.values()[bytes.get()];
            int job = bytes.getInt();
            long sinceNanos = bytes.getLong();
            switch (type) {
                case DELIVERED -> ledger.delivered(job, sinceNanos, bytes.getLong());
                case FINISHED -> ledger.finished(job, bytes.getLong());
                case CONFIRMED -> ledger.confirmed(job, bytes.getLong());
            }
        }
    }
}
