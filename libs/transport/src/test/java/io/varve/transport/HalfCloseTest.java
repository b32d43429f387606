// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownReadComplete;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class HalfCloseTest {
    /** More than the buffers of two sockets hold. */
    private static final int RESPONSE_BYTES = 16 << 20;

    @Test
    void shouldSendAWholeResponseToASlowClientThatHasClosedItsOutput() throws Exception {
        CompletableFuture<Channel> halfClosed = new CompletableFuture<>();
        ChannelInboundHandlerAdapter handler = new ChannelInboundHandlerAdapter() {
            @Override
            public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
                if (event instanceof ChannelInputShutdownReadComplete) {
                    halfClosed.complete(ctx.channel());
                }
            }
        };
        InetAddress loopback = InetAddress.getLoopbackAddress();
        ListenerSocket at = new ListenerSocket(new InetSocketAddress(loopback, 0), null, ConnectionLimit.none());
        try (EventLoops loops = EventLoops.open("test", 1);
                SocketServer server = SocketServer.start(
                        loops, at, channel -> channel.pipeline().addLast(handler));
                Socket client = new Socket(loopback, server.port())) {
            client.setSoTimeout(30_000);
            client.shutdownOutput();
            Channel connection = halfClosed.get();

            // The client reads nothing until the write has filled the socket.
            connection
                    .eventLoop()
                    .submit(() -> connection
                            .writeAndFlush(Unpooled.wrappedBuffer(new byte[RESPONSE_BYTES]))
                            .addListener(ChannelFutureListener.CLOSE))
                    .sync();

            assertThat(client.getInputStream().readAllBytes().length).isEqualTo(RESPONSE_BYTES);
        }
    }
}
