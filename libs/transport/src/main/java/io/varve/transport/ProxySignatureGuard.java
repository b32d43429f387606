// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import java.util.List;

/**
 * Refuses a connection whose first read shows a PROXY protocol header where none belongs, or none where one belongs. It only gives the prompt
 * and clear refusal: a header that arrives in pieces is refused by the protocol behind it. <i>Confined to the connection's event loop.</i>
 */
final class ProxySignatureGuard extends OpeningGuard {
    private static final List<byte[]> SIGNATURES =
            List.of("PROXY ".getBytes(US_ASCII), "\r\n\r\n\0\r\nQUIT\n".getBytes(US_ASCII));

    private final boolean isTrusted;

    ProxySignatureGuard(boolean isTrusted) {
        this.isTrusted = isTrusted;
    }

    @Override
    void look(ChannelHandlerContext ctx, ByteBuf bytes) {
        boolean hasHeader = SIGNATURES.stream()
                .anyMatch(signature ->
                        (isTrusted || bytes.readableBytes() >= signature.length) && beginsLike(bytes, signature));
        if (hasHeader == isTrusted) {
            ctx.pipeline().remove(this);
            ctx.fireChannelRead(bytes);
            return;
        }
        refuse(
                ctx,
                bytes,
                isTrusted
                        ? "its address is in the listener's trusted.proxies, but it sent no PROXY protocol header"
                        : "it sent a PROXY protocol header, but its address is not in the listener's trusted.proxies");
        var unused = ctx.close();
    }

    private static boolean beginsLike(ByteBuf bytes, byte[] signature) {
        int length = Math.min(bytes.readableBytes(), signature.length);
        return ByteBufUtil.equals(bytes, bytes.readerIndex(), Unpooled.wrappedBuffer(signature), 0, length);
    }
}
