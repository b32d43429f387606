// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka;

import io.varve.broker.fixture.TestBroker;
import io.varve.broker.listener.CallObserver;
import io.varve.broker.listener.ListenerPolicy;
import io.varve.kafka.fixture.TestConnection;
import io.varve.metadata.image.Endpoint;
import io.varve.transport.EventLoops;
import io.varve.transport.ListenerSocket;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractResponse;

/** The real listener on a loopback port, over a {@link TestBroker}. */
final class TestListener implements AutoCloseable {

    final TestBroker node = new TestBroker();

    private final EventLoops loops = EventLoops.open("kafka", 1);
    private final KafkaListener listener;

    TestListener() {
        try {
            var socket = ListenerSocket.plain(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            listener = KafkaListener.start(
                    new ListenerPolicy("kafka", false, false), socket, loops, 1 << 20, node.broker, CallObserver.NONE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        node.image.endpoints(1, new Endpoint("kafka", "127.0.0.1", listener.port()));
    }

    /** Kafka's own client, without a login. */
    Admin admin() {
        return Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + listener.port()));
    }

    /** Sends one request on a connection of its own. */
    AbstractResponse ask(int version, ApiMessage request) throws IOException {
        try (TestConnection connection = new TestConnection(listener.port())) {
            return connection.ask((short) version, request);
        }
    }

    @Override
    public void close() {
        listener.close();
        loops.close();
        node.close();
    }
}
