// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

/**
 * Removes the deleted records from a log's first segment, by replacing it with a verified copy of the others (H15, H23). Appends continue
 * meanwhile. <i>Confined to one thread at a time.</i> Steps block on file I/O.
 */
public interface ErasurePass extends AutoCloseable {

    /**
     * Continues until about {@code maxBytes} have been read and written, and returns their number. It is 0 while the pass waits for the log's
     * writes. After a failure, the pass must be closed.
     *
     * @throws LogException OUT_OF_RANGE if the segment has changed meanwhile, or DISK_FULL if the copy does not fit
     */
    long step(long maxBytes) throws LogException;

    boolean isDone();

    /** Ends the pass, whether or not it is done. */
    @Override
    void close();
}
