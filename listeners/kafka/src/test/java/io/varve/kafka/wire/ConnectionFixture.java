// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.wire;

import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.listener.CallObserver;
import io.varve.broker.listener.ListenerPolicy;
import io.varve.transport.FrameLimits;
import io.varve.transport.FrameServer;
import io.varve.transport.ListenerSocket;
import io.varve.transport.SocketServer;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;

/** One client's socket to a {@link KafkaConnection} that serves only the requests that the test adds to {@link #apis}. */
@Timeout(60)
abstract class ConnectionFixture {
    final Apis apis = new Apis();
    TestDataPlane node;
    Socket client;
    private SocketServer server;

    void connect(Path path, boolean mustLogIn) throws IOException {
        node = new TestDataPlane(path);
        apis.serve(ApiKeys.API_VERSIONS, 0, 5, new ApiVersions(apis, new UUID(1, 2), 1, () -> 1));
        var policy = new ListenerPolicy("kafka", false, mustLogIn);
        server = FrameServer.start(
                node.eventLoops,
                ListenerSocket.plain(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0)),
                new FrameLimits(1 << 20, 1 << 20, Duration.ofSeconds(60)),
                connection -> new KafkaConnection(
                        connection,
                        apis,
                        policy,
                        node.security.authentication,
                        node.plane,
                        new RefusedPartitions(node.image, System::nanoTime),
                        CallObserver.NONE));
        client = new Socket(InetAddress.getLoopbackAddress(), server.port());
    }

    @AfterEach
    void close() throws IOException {
        client.close();
        server.close();
        node.close();
    }

    byte[] receive() throws IOException {
        DataInputStream in = new DataInputStream(client.getInputStream());
        return in.readNBytes(in.readInt());
    }
}
