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

    /** Returns the reason to close the connection for a frame of this length, or an empty string to accept it. */
    default String refusal(int length) {
        return "";
    }

    /**
     * Decides whether to read the next frame, before its body is read.
     *
     * @param head the first two bytes of the body, or -1 if the body is shorter
     */
    default Admission admit(int length, int head) {
        return Admission.READ;
    }

    /** Receives an admitted frame without its length prefix. The handler owns the buffer. */
    void onFrame(ByteBuf frame);

    /** Called when the socket has accepted the pending writes, so the handler can write more. */
    void onWritable();

    /** The connection was closed by either side. No further call follows. */
    void onClosed();
}
