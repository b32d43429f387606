// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import io.varve.mirror.api.SourceFailure.Reason;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import java.util.Queue;
import javax.net.ssl.SSLEngine;
import org.apache.kafka.common.network.ChannelMetadataRegistry;
import org.apache.kafka.common.network.CipherInformation;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.network.PlaintextTransportLayer;
import org.apache.kafka.common.network.SslTransportLayer;
import org.apache.kafka.common.network.TransportLayer;
import org.jspecify.annotations.Nullable;

/** One socket, with or without TLS, that carries Kafka's frames. No method blocks. <i>Confined to the link's thread.</i> */
final class Wire {
    /** The JDK reads into the heap through a direct buffer of the same size, which it keeps for the thread. */
    private static final int READ_BYTES_MAX = 256 << 10;

    private static final int TLS_ALERT_PREFIX = 0x1503;

    private final Endpoint endpoint;
    private final SelectionKey key;
    private final TransportLayer transport;
    private final Queue<ByteBuffer> output = new ArrayDeque<>();

    /** The length and the correlation id of the next response. */
    private final ByteBuffer prefix = ByteBuffer.allocate(2 * Integer.BYTES);

    private boolean connected;
    private @Nullable ByteBuffer body;
    private ResponsePool.@Nullable Claim claim;
    private long receivedBytes;

    /** The response that is due. */
    interface Expected {
        int correlationId();

        /**
         * Claims the memory for a response of this size.
         *
         * @return null if the response is too small to count
         * @throws SourceException if it is too large
         */
        ResponsePool.@Nullable Claim admit(int bytes);
    }

    /** A whole response, beginning with its header. The receiver must run {@code release}. */
    record Frame(ByteBuffer bytes, Runnable release) {}

    private Wire(Endpoint endpoint, SelectionKey key, TransportLayer transport) {
        this.endpoint = endpoint;
        this.key = key;
        this.transport = transport;
    }

    /** Begins to connect to an address that the guard has accepted. The socket's buffers are left to the kernel, which adapts them to the round trip. */
    static Wire open(Endpoint endpoint, InetSocketAddress address, @Nullable SSLEngine engine, Selector selector)
            throws IOException {
        SocketChannel socket = SocketChannel.open();
        try {
            socket.configureBlocking(false);
            socket.setOption(StandardSocketOptions.TCP_NODELAY, true);
            socket.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
            socket.connect(address);
            SelectionKey key = socket.register(selector, SelectionKey.OP_CONNECT);
            return new Wire(
                    endpoint,
                    key,
                    engine == null
                            ? new PlaintextTransportLayer(key)
                            : SslTransportLayer.create(endpoint.toString(), key, engine, new NoMetrics()));
        } catch (IOException | RuntimeException e) {
            socket.close();
            throw e;
        }
    }

    boolean isConnected() {
        return connected;
    }

    /** Returns whether frames can be sent. */
    boolean isOpen() {
        return connected && transport.ready();
    }

    boolean waitsForMemory() {
        return claim != null && body == null;
    }

    long receivedBytes() {
        return receivedBytes;
    }

    /** Continues the TCP and TLS handshakes. */
    void establish() throws IOException {
        boolean due = key.selector().selectedKeys().contains(key);
        if (!connected) {
            connected = transport.finishConnect();
            due = true;
        }
        if (connected && due && !transport.ready()) {
            transport.handshake();
        }
    }

    void send(ByteBuffer request) {
        output.add(ByteBuffer.allocate(Integer.BYTES + request.remaining())
                .putInt(request.remaining())
                .put(request)
                .flip());
    }

    void flush() throws IOException {
        if (transport.hasPendingWrites()) {
            transport.write(ByteBuffer.allocate(0));
        }
        for (ByteBuffer next = output.peek(); next != null; next = output.peek()) {
            transport.write(next);
            if (next.hasRemaining()) {
                break;
            }
            output.remove();
        }
        boolean writes = !output.isEmpty() || transport.hasPendingWrites();
        key.interestOps((writes ? SelectionKey.OP_WRITE : 0) | (waitsForMemory() ? 0 : SelectionKey.OP_READ));
    }

    /** Returns whether {@link #receive} may make progress. */
    boolean isReadable() {
        return claim != null && body == null
                ? claim.isGranted()
                : key.selector().selectedKeys().contains(key);
    }

    /**
     * Reads what has arrived.
     *
     * @param expected null if no request is in flight
     * @return null until a response is complete
     */
    @Nullable
    Frame receive(@Nullable Expected expected) throws IOException {
        if (body == null && claim == null) {
            boolean complete = readPrefix();
            if (expected == null
                    ? prefix.position() > 0
                    : complete && prefix.getInt(Integer.BYTES) != expected.correlationId()) {
                throw garbage();
            }
            if (expected == null || !complete) {
                return null;
            }
            claim = expected.admit(prefix.getInt(0));
        }
        if (body == null) {
            if (claim != null && !claim.isGranted()) {
                return null;
            }
            body = ByteBuffer.allocate(prefix.getInt(0)).putInt(prefix.getInt(Integer.BYTES));
        }
        while (body.position() < body.capacity()) {
            body.limit(Math.min(body.capacity(), body.position() + READ_BYTES_MAX));
            if (read(body) == 0) {
                return null;
            }
        }
        var frame = new Frame(body.flip(), claim == null ? () -> {} : claim::release);
        prefix.clear();
        body = null;
        claim = null;
        return frame;
    }

    private boolean readPrefix() throws IOException {
        while (prefix.hasRemaining() && read(prefix) > 0) {
            if (receivedBytes == prefix.position()
                    && prefix.position() >= Short.BYTES
                    && prefix.getShort(0) == TLS_ALERT_PREFIX) {
                throw new SourceException(
                        Reason.TLS_FAILED,
                        endpoint + " expects TLS: set security.protocol to SSL or SASL_SSL in the source file");
            }
            if (prefix.position() >= Integer.BYTES && prefix.getInt(0) < Integer.BYTES) {
                throw garbage();
            }
        }
        return !prefix.hasRemaining();
    }

    private int read(ByteBuffer into) throws IOException {
        int count = transport.read(into);
        if (count < 0) {
            throw new EOFException();
        }
        receivedBytes += count;
        return count;
    }

    private SourceException garbage() {
        return new SourceException(
                Reason.MALFORMED,
                endpoint
                        + " sent bytes that are not a response in Kafka's protocol: check that the port is a Kafka listener");
    }

    void close() {
        if (claim != null) {
            claim.release();
        }
        try (var unused = key.channel()) {
            transport.close();
        } catch (IOException | RuntimeException e) {
            // Only TLS's goodbye can fail, and the socket is closed regardless.
        }
    }

    /** Kafka's TLS layer reports its cipher to this. */
    private static final class NoMetrics implements ChannelMetadataRegistry {
        @Override
        public void registerCipherInformation(CipherInformation information) {}

        @Override
        public @Nullable CipherInformation cipherInformation() {
            return null;
        }

        @Override
        public void registerClientInformation(ClientInformation information) {}

        @Override
        public @Nullable ClientInformation clientInformation() {
            return null;
        }

        @Override
        public void close() {}
    }
}
