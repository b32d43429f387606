// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.format;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import org.junit.jupiter.api.Test;

class ChunkPoolTest {
    private final ChunkPool pool = new ChunkPool(4096, 4096);

    @Test
    void shouldReuseAnArrayOnlyAfterItsLastReferenceIsReleased() {
        ByteBuf chunk = pool.take().writeByte(1);
        byte[] array = chunk.array();
        ByteBuf inStore = chunk.retainedDuplicate();

        chunk.release();
        assertThat(pool.take().array()).isNotSameAs(array);
        inStore.release();

        ByteBuf reused = pool.take();
        assertThat(reused.array()).isSameAs(array);
        assertThat(reused.readableBytes()).isZero();
    }

    @Test
    void shouldKeepNoMoreSparesThanItsLimit() {
        ByteBuf first = pool.take();
        ByteBuf second = pool.take();
        byte[] surplus = second.array();
        first.release();
        second.release();

        assertThat(pool.take().array()).isNotSameAs(surplus);
        assertThat(pool.take().array()).isNotSameAs(surplus);
    }
}
