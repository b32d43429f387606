// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.grpc.Attributes;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiationEvent;
import io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.ProtocolNegotiationEvent;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.util.AsciiString;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Lets whoever connects say by the first byte whether it has TLS, and only then builds what speaks with it: gRPC's server would speak first, in the clear.
 * *Thread-safe.*
 */
final class PeerNegotiator implements ProtocolNegotiator {
    private static final AsciiString SCHEME = AsciiString.of("http");

    private final PeerTls tls;
    private final ProtocolNegotiator plain = InternalProtocolNegotiators.serverPlaintext();
    private @Nullable ProtocolNegotiator encrypted; // guarded by this; a cluster without TLS is spared its library

    PeerNegotiator(PeerTls tls) {
        this.tls = tls;
    }

    private synchronized ProtocolNegotiator encrypted() {
        if (encrypted == null) {
            encrypted = InternalProtocolNegotiators.serverTls(tls.forListener());
        }
        return encrypted;
    }

    @Override
    public AsciiString scheme() {
        return SCHEME;
    }

    @Override
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler http2) {
        return new Opening(http2);
    }

    @Override
    public synchronized void close() {
        plain.close();
        if (encrypted != null) {
            encrypted.close();
        }
    }

    /** *Confined to the connection's event loop.* */
    private final class Opening extends OpeningGuard {
        private final GrpcHttp2ConnectionHandler http2;
        private @Nullable ProtocolNegotiationEvent begin; // that gRPC has said, and the chosen one is to hear

        Opening(GrpcHttp2ConnectionHandler http2) {
            this.http2 = http2;
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
            if (event instanceof ProtocolNegotiationEvent negotiation) {
                begin = negotiation;
            } else {
                ctx.fireUserEventTriggered(event);
            }
        }

        @Override
        void look(ChannelHandlerContext ctx, ByteBuf bytes) {
            if (!bytes.isReadable()) {
                bytes.release();
                return;
            }
            boolean withTls = bytes.getUnsignedByte(bytes.readerIndex()) == TlsGuard.HANDSHAKE;
            String refusal = tls.refusal(withTls);
            if (!refusal.isEmpty()) {
                refuse(ctx, bytes, refusal);
                var unused = withTls
                        ? ctx.close()
                        : ctx.writeAndFlush(TlsGuard.refusal()).addListener(sent -> ctx.close());
                return;
            }
            ctx.pipeline().addAfter(ctx.name(), null, (withTls ? encrypted() : plain).newHandler(http2));
            if (!withTls) {
                ctx.pipeline().addAfter(ctx.name(), null, new LargeFrames(LargeFrames.FRAME_BYTES));
                ctx.pipeline().addAfter(ctx.name(), null, new DataFrameSplitter(true, LargeFrames.FRAME_BYTES));
                ctx.pipeline().addAfter(ctx.name(), null, new PrefaceGuard());
            }
            Attributes attributes =
                    InternalProtocolNegotiationEvent.getAttributes(Objects.requireNonNull(begin)).toBuilder()
                            .set(GrpcConnections.CHANNEL, ctx.channel())
                            .build();
            ctx.fireUserEventTriggered(InternalProtocolNegotiationEvent.withAttributes(begin, attributes));
            if (withTls) {
                tls.revocations().watch(ctx.channel());
            }
            ctx.fireChannelRead(bytes);
            ctx.pipeline().remove(this);
        }
    }
}
