// SPDX-License-Identifier: Apache-2.0
package io.varve.mqtt;

import io.netty.channel.ChannelOption;
import io.varve.broker.listener.ClientListener;
import io.varve.broker.listener.ListenerPolicy;
import io.varve.broker.mqtt.device.DeviceRefusal;
import io.varve.broker.mqtt.device.Devices;
import io.varve.transport.EventLoops;
import io.varve.transport.ListenerSocket;
import io.varve.transport.SocketServer;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/** Serves MQTT 3.1, 3.1.1 and 5.0 on one port, over TCP or WebSocket, with or without TLS. <i>Thread-safe.</i> */
public final class MqttListener implements ClientListener {

    /** When a client closes its socket, Netty reads all that the kernel holds, even during a pause. This bounds it. */
    private static final int SOCKET_BUFFER_BYTES = 128 << 10;

    private static final long CLOSE_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final SocketServer server;

    private MqttListener(SocketServer server) {
        this.server = server;
    }

    /**
     * Listens from now on.
     *
     * @throws IOException if the address cannot be bound
     */
    public static MqttListener start(
            ListenerPolicy policy, ListenerSocket socket, boolean webSocket, EventLoops loops, Devices devices)
            throws IOException {
        return new MqttListener(SocketServer.start(loops, socket, channel -> {
            // A failed write must not close the socket, which may still hold publishes.
            channel.config().setAutoClose(false).setOption(ChannelOption.SO_RCVBUF, SOCKET_BUFFER_BYTES);

            WebSocketStream stream = webSocket ? new WebSocketStream(devices.limits()) : null;
            if (stream != null) {
                stream.addTo(channel.pipeline());
            }
            channel.pipeline().addLast(new ChannelWire(channel, stream, policy, devices));
        }));
    }

    @Override
    public int port() {
        return server.port();
    }

    @Override
    public void drain() {
        server.drain();
    }

    @Override
    public void sendClientsAway() {
        disconnect(DeviceRefusal.cutOff());
    }

    private void disconnect(DeviceRefusal why) {
        server.connections().forEach(channel -> channel.pipeline().fireUserEventTriggered(why));
    }

    /** Disconnects the clients, and waits until their sessions have recorded that. */
    @Override
    public void awaitIdle(long nanos) throws InterruptedException {
        disconnect(new DeviceRefusal(DeviceRefusal.SHUTTING_DOWN, "the node is shutting down"));
        server.connections().newCloseFuture().await(nanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public void close() throws InterruptedException {
        try {
            drain();
            awaitIdle(CLOSE_NANOS);
        } finally {
            server.close();
        }
    }
}
