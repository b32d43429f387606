// SPDX-License-Identifier: Apache-2.0
package io.varve.coordinator.core;

import java.nio.ByteBuffer;

/** The I/O that a {@link ShardCore} requests. Methods are called on the core's thread and must not block. Results reach the core later, never within the call. */
public interface ShardPort {
    /** Reads the log from its start up to this offset. The results are {@link ShardCore#loaded}, {@link ShardCore#loadEnded} or {@link ShardCore#lost}. */
    void load(int epoch, long endOffset);

    /** Requests another {@link ShardCore#lead} with the current log end offset, after a failed load or a write with an unknown outcome. */
    void reload(int epoch);

    /** Appends one or more batches, all or none. The buffer now belongs to the port. The result is {@link ShardCore#appended}, {@link ShardCore#refused} or {@link ShardCore#lost}. */
    void append(int epoch, ByteBuffer batches);

    /** Reports an unexpected exception. The core continues if it can. */
    void failed(String doing, Throwable cause);
}
