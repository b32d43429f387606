// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.CompositeByteBuf;

/** The buffer of one read. Any slice keeps all its memory alive, so the read budget is charged until the last slice is released (Q10). */
final class ChargedBuffer extends CompositeByteBuf {
    private final Runnable onFreed;

    /**
     * Takes the reference to the buffer.
     *
     * @param onFreed runs on the thread that releases the last reference
     */
    ChargedBuffer(ByteBuf read, Runnable onFreed) {
        super(read.alloc(), read.isDirect(), 2);
        this.onFreed = onFreed;
        addComponent(true, read);
    }

    @Override
    protected void deallocate() {
        super.deallocate();
        onFreed.run();
    }
}
