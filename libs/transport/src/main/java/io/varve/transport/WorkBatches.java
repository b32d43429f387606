// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.netty.buffer.ByteBuf;
import io.varve.proto.v1.WorkResponse;

/**
 * One {@code WorkResponse}, with its payload outside the protobuf object. The holder of the message owns one reference
 * to {@code batches}. <i>Immutable</i>, except for the buffer's own state.
 *
 * @param header the response without its field {@code batches}
 * @param batches whole record batches, from the reader index to the writer index; empty unless the response is a grant
 */
public record WorkBatches(WorkResponse header, ByteBuf batches) {
    public WorkBatches {
        if (!header.getBatches().isEmpty()) {
            throw new IllegalArgumentException("the header of a WorkResponse must not contain batches");
        }
    }

    /** Releases the reference that came with the message. */
    public void release() {
        batches.release();
    }
}
