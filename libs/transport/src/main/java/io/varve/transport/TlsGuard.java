// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import java.nio.charset.StandardCharsets;

/**
 * Watches the first byte of a connection to a listener with TLS: who begins without it is told so in HTTP/2's words, which every
 * gRPC client shows, and closed. *Confined to the connection's event loop.*
 */
final class TlsGuard extends OpeningGuard {
    static final int HANDSHAKE = 0x16;
    private static final int SETTINGS = 4;
    private static final int GOAWAY = 7;
    private static final int INADEQUATE_SECURITY = 0xc;

    @Override
    void look(ChannelHandlerContext ctx, ByteBuf bytes) {
        if (!bytes.isReadable() || bytes.getUnsignedByte(bytes.readerIndex()) == HANDSHAKE) {
            ctx.fireChannelRead(bytes);
            ctx.pipeline().remove(this);
            return;
        }
        refuse(ctx, bytes, "the client connected without TLS");
        var unused = ctx.writeAndFlush(refusal()).addListener(sent -> ctx.close());
    }

    /** What is said to whoever is refused for that. */
    static ByteBuf refusal() {
        byte[] said = TlsMismatch.WANTED.getBytes(StandardCharsets.US_ASCII);
        ByteBuf out = Unpooled.buffer();
        out.writeMedium(0).writeByte(SETTINGS).writeByte(0).writeInt(0);
        return out.writeMedium(8 + said.length)
                .writeByte(GOAWAY)
                .writeByte(0)
                .writeInt(0)
                .writeInt(0)
                .writeInt(INADEQUATE_SECURITY)
                .writeBytes(said);
    }
}
