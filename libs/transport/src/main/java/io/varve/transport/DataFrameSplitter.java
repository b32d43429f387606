// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http2.Http2CodecUtil;

/**
 * Splits inbound HTTP/2 DATA frames where a read from the socket ends. Netty decodes only whole frames, and copies the entire next read behind
 * an incomplete one, which for bulk data is every read. The boundaries of DATA frames mean nothing to gRPC or to flow control.
 *
 * <p>Everything else passes unchanged for Netty to merge and to validate: other types, frames with flags, frames above the size limit, and a
 * frame whose header is itself incomplete. The handler holds no buffer. It must see a plaintext connection from its first byte.
 * <i>Confined to the connection's event loop.</i>
 */
final class DataFrameSplitter extends ChannelInboundHandlerAdapter {
    private static final int PREFACE_BYTES = 24;
    private static final int HEADER_BYTES = Http2CodecUtil.FRAME_HEADER_LENGTH;
    private static final int LENGTH_BYTES = 3;
    private static final int STREAM_AT = 5;
    /** The type and the flags of a DATA frame that has no padding and does not end its stream. */
    private static final short PLAIN_DATA = 0;

    private final int frameBytesMax;
    private int remainingBytes; // of the current frame, or of the preface
    private int splitStream; // not 0 if the remaining bytes need headers of their own
    private int length; // as far as it has been read
    private int lengthBytes;

    DataFrameSplitter(boolean isServer, int frameBytesMax) {
        this.frameBytesMax = frameBytesMax;
        this.remainingBytes = isServer ? PREFACE_BYTES : 0;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        if (splitStream != 0 && bytes.isReadable()) {
            ctx.fireChannelRead(Unpooled.wrappedBuffer(new byte[HEADER_BYTES])
                    .setMedium(0, Math.min(remainingBytes, bytes.readableBytes()))
                    .setInt(STREAM_AT, splitStream));
        }
        int end = bytes.writerIndex();
        for (int at = skip(bytes.readerIndex(), end); at < end; at = skip(at, end)) {
            at = lengthBytes == 0 && end - at > HEADER_BYTES ? readHeader(bytes, at) : readLengthByte(bytes, at);
        }
        ctx.fireChannelRead(bytes);
    }

    private int skip(int at, int end) {
        int skipped = Math.min(remainingBytes, end - at);
        remainingBytes -= skipped;
        if (remainingBytes == 0) {
            splitStream = 0;
        }
        return at + skipped;
    }

    private int readHeader(ByteBuf bytes, int at) {
        remainingBytes = bytes.getUnsignedMedium(at);
        int arrived = bytes.writerIndex() - at - HEADER_BYTES;
        if (arrived < remainingBytes
                && remainingBytes <= frameBytesMax
                && bytes.getShort(at + LENGTH_BYTES) == PLAIN_DATA
                && bytes.getInt(at + STREAM_AT) > 0) {
            splitStream = bytes.getInt(at + STREAM_AT);
            bytes.setMedium(at, arrived);
        }
        return at + HEADER_BYTES;
    }

    private int readLengthByte(ByteBuf bytes, int at) {
        length = length << Byte.SIZE | bytes.getUnsignedByte(at);
        if (++lengthBytes == LENGTH_BYTES) {
            remainingBytes = HEADER_BYTES - LENGTH_BYTES + length;
            length = 0;
            lengthBytes = 0;
        }
        return at + 1;
    }
}
