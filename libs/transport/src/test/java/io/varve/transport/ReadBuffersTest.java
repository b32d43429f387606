// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import org.junit.jupiter.api.Test;

class ReadBuffersTest {
    @Test
    void memoryIsReusedOnlyAfterItsLastSliceIsReleased() {
        ReadBuffers buffers = new ReadBuffers(BufferPool.DEFAULT, ReadBuffers.BUFFER_BYTES);
        ByteBuf first = buffers.take(600_000).writeLong(7);
        long address = first.memoryAddress();
        ByteBuf slice = first.retainedSlice();
        first.release();
        assertThat(buffers.take(600_000)).isNull();

        slice.release();
        ByteBuf second = buffers.take(700_000);

        assertThat(second.memoryAddress()).isEqualTo(address);
        assertThat(second.writableBytes()).isEqualTo(700_000);
        assertThat(buffers.reservedBytes()).isEqualTo(ReadBuffers.BUFFER_BYTES);
        second.release();
    }
}
