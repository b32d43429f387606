// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.netty.buffer.ByteBuf;

/** What is done with the frames of one connection. Called on the connection's event loop: it must not block. */
public interface FrameHandler {
    /** The next frame, without its length; the receiver owns it. */
    void onFrame(ByteBuf frame);

    /** Why a frame of this length, which is within the limits, is not read; empty if it is. */
    default String refusal(int length) {
        return "";
    }

    /** What was written has left, so that there is room for more. */
    void onWritable();

    /** The connection is gone, whoever closed it. Nothing comes after this. */
    void onClosed();
}
