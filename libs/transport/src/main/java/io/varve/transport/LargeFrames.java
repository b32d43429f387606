// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Settings;

/**
 * Raises the size of HTTP/2 frames once a plaintext connection has received bulk data. gRPC has no option for the frame
 * size, and both sides do work for each frame of 16 KiB.
 * <i>Confined to the connection's event loop.</i>
 */
final class LargeFrames extends ChannelInboundHandlerAdapter {
    static final int FRAME_BYTES = 256 << 10;
    /** A node has many clients, and each can leave one frame incomplete. Their connections also keep Netty's small reads. */
    static final int FROM_CLIENTS_FRAME_BYTES = 64 << 10;

    static final int AFTER_BYTES = 1 << 20;

    private static final int READ_BYTES_MIN = 64;
    private static final int READ_BYTES_FIRST = 2 << 10;
    /** A connection yields to the others of its thread after 1 MiB, as it does with small reads. */
    private static final int READS_PER_TURN = 4;

    private final int frameBytes;
    private long receivedBytes;

    LargeFrames(int frameBytes) {
        this.frameBytes = frameBytes;
    }

    /** Returns the policy for a connection's read buffers, which grow up to one frame while reads fill them. */
    static RecvByteBufAllocator reads() {
        return new AdaptiveRecvByteBufAllocator(READ_BYTES_MIN, READ_BYTES_FIRST, FRAME_BYTES)
                .maxMessagesPerRead(READS_PER_TURN);
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        receivedBytes += ((ByteBuf) message).readableBytes();
        ctx.fireChannelRead(message);
        ChannelHandlerContext http2 =
                receivedBytes < AFTER_BYTES ? null : ctx.pipeline().context(Http2ConnectionHandler.class);
        if (http2 != null) {
            ctx.pipeline().remove(this);
            // Netty flushes when the read is complete, and accepts larger frames once the peer has acknowledged this.
            var unused = ((Http2ConnectionHandler) http2.handler())
                    .encoder()
                    .writeSettings(http2, new Http2Settings().maxFrameSize(frameBytes), http2.newPromise());
        }
    }
}
