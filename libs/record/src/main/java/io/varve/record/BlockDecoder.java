// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

import java.io.IOException;

/** Decompresses the records of one batch a block at a time. <i>Confined to one thread.</i> */
interface BlockDecoder extends AutoCloseable {
    /**
     * Appends the next block, which may be empty, to the target.
     *
     * @return false, with nothing appended, at the end of a complete input; the method must not be called again
     * @throws IOException if the input is malformed, for which codecs also throw unchecked exceptions
     */
    boolean next(ByteSink target) throws IOException;

    default void readAll(ByteSink target) throws IOException {
        boolean hasMore = true;
        while (hasMore) {
            hasMore = next(target);
        }
    }

    @Override
    default void close() throws IOException {}
}
