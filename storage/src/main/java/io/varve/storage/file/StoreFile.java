// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.file;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * An open file.
 *
 * <p><i>Thread-safe</i> for reads, which may run concurrently with each other and with one writer.
 */
public interface StoreFile extends Closeable {
    long size() throws IOException;

    /**
     * Writes {@code count} buffers, starting with index {@code first}, at file position {@code at}. Like the system
     * call, it may write only a part; the buffers' positions show how much.
     *
     * @return the number of bytes written
     */
    long write(ByteBuffer[] buffers, int first, int count, long at) throws IOException;

    /**
     * Fills {@code into} from file position {@code at}, up to the end of the file. Returns the number of bytes read,
     * which is 0 at or beyond the end.
     */
    int read(ByteBuffer into, long at) throws IOException;

    /** Makes the contents and the size durable (fdatasync). After a failure, the contents on disk are unknown (P36). */
    void force() throws IOException;

    /** Truncates the file to {@code size} bytes. The change is durable after the next {@link #force}. */
    void truncate(long size) throws IOException;

    /**
     * Returns false after {@link #close}, and after a thread was interrupted during a read or write, because the JDK
     * then closes the file.
     */
    boolean isOpen();

    @Override
    void close() throws IOException;

    /** Writes all remaining bytes of {@code source} at file position {@code at}. */
    default void writeFully(ByteBuffer source, long at) throws IOException {
        ByteBuffer[] one = {source};
        long next = at;
        while (source.hasRemaining()) {
            next += write(one, 0, 1, next);
        }
    }
}
