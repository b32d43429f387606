// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.netty.buffer.ByteBuf;

/** Handles the frames of one connection. Every method is called on the connection's event loop and must not block. */
public interface FrameHandler {
    /** What to do with a frame whose first bytes have arrived. */
    enum Admission {
        /** Stop reading the connection, and ask again after {@link FrameConnection#resume}. */
        WAIT,
        /** Read the frame within {@link FrameLimits#partialBytesMax}. */
        READ,
        /** Read the frame; the handler has charged its length to a budget of its own. */
        READ_CHARGED
    }

    /** Returns why a frame of this length closes the connection; empty if it does not. */
    default String refusal(int length) {
        return "";
    }

    /**
     * Decides about the next frame before its body is read.
     *
     * @param head the first two bytes of the body; -1 if it is shorter
     */
    default Admission admit(int length, int head) {
        return Admission.READ;
    }

    /** An admitted frame, without its length. The handler owns the buffer. */
    void onFrame(ByteBuf frame);

    /** The socket has taken what was written, so there is room for more. */
    void onWritable();

    /** The connection was closed by either side. No further call follows. */
    void onClosed();
}
