// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.mqtt;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullUnmarked;

/** One socket of an MQTT 3.1.1 or 5.0 client. It encodes and decodes packets, and keeps no session state. */
@NullUnmarked
final class Connection {
    // The first byte of each packet.
    static final int PUBACK = 0x40;
    static final int PUBREC = 0x50;
    static final int PUBREL = 0x62;
    static final int PUBCOMP = 0x70;
    static final int SUBACK = 0x90;
    private static final int CONNECT = 0x10;
    private static final int CONNACK = 0x20;
    private static final int PUBLISH = 0x30;
    private static final int SUBSCRIBE = 0x82;
    private static final int DISCONNECT = 0xE0;

    static final int FIRST_FAILURE = 0x80;
    private static final byte SESSION_EXPIRY = 0x11;
    private static final byte WILL_DELAY = 0x18;
    private static final int SESSION_SECONDS = 86_400;
    private static final byte[] NOTHING = {};

    interface Listener {
        void accepted(boolean sessionPresent);

        /** The payload is valid only during the call. */
        void message(int qos, int packetId, ByteBuffer payload);

        void acknowledgement(int type, int packetId, int reason);

        /** The server refused or closed the connection, or the socket failed. */
        void closed(String why);
    }

    /** A will of QoS 2. Only MQTT 5.0 has the delay. */
    record Will(byte[] topic, byte[] payload, int delaySeconds) {}

    private final Reactor reactor;
    private final boolean isVersion5;
    private final SocketChannel socket;
    private final SelectionKey key;
    private Listener listener;
    private ByteBuffer output = ByteBuffer.allocate(128);
    private byte[] partial = NOTHING;
    private boolean hasSent;

    Connection(Reactor reactor, InetSocketAddress server, boolean isVersion5, Listener listener) {
        this.reactor = reactor;
        this.isVersion5 = isVersion5;
        this.listener = listener;
        try {
            socket = SocketChannel.open();
            socket.configureBlocking(false);
            socket.setOption(StandardSocketOptions.TCP_NODELAY, true);
            socket.setOption(StandardSocketOptions.SO_LINGER, 0); // TIME_WAIT would use up the local ports.
            key = socket.register(reactor.selector, 0, this);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        try {
            key.interestOps(socket.connect(server) ? SelectionKey.OP_READ : SelectionKey.OP_CONNECT);
        } catch (IOException e) {
            reactor.post(() -> fail(e.getMessage()));
        }
    }

    /** Returns the loopback addresses of a comma-separated list of ports. */
    static List<InetSocketAddress> addresses(String ports) {
        return Arrays.stream(ports.split(","))
                .map(port -> new InetSocketAddress("127.0.0.1", Integer.parseInt(port)))
                .toList();
    }

    static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /** The will may be null. The keep-alive is the longest possible, so a run needs no PINGREQ. */
    void connect(String clientId, boolean isPersistent, Will will) {
        ByteBuffer body = field(ByteBuffer.allocate(256), bytes("MQTT")).put((byte) (isVersion5 ? 5 : 4));
        body.put((byte) ((isPersistent ? 0 : 0x02) | (will == null ? 0 : 0x14))).putShort((short) 0xFFFF);
        property(body, SESSION_EXPIRY, isPersistent ? SESSION_SECONDS : 0);
        field(body, bytes(clientId));
        if (will != null) {
            property(body, WILL_DELAY, will.delaySeconds());
            field(field(body, will.topic()), will.payload());
        }
        begin(CONNECT, body.position()).put(body.flip());
    }

    void subscribe(String filter, int qos) {
        byte[] name = bytes(filter);
        begin(SUBSCRIBE, 5 + name.length + (isVersion5 ? 1 : 0)).putShort((short) 1);
        field(noProperties(), name).put((byte) qos);
    }

    void publish(byte[] topic, int qos, int packetId, boolean isDuplicate, byte[] payload) {
        int length = 2 + topic.length + (qos > 0 ? 2 : 0) + (isVersion5 ? 1 : 0) + payload.length;
        field(begin(PUBLISH | (isDuplicate ? 0x08 : 0) | qos << 1, length), topic);
        if (qos > 0) {
            output.putShort((short) packetId);
        }
        noProperties().put(payload);
    }

    void acknowledge(int type, int packetId) {
        begin(type, 2).putShort((short) packetId);
    }

    void disconnect() {
        begin(DISCONNECT, 0);
    }

    boolean hasSent() {
        return hasSent;
    }

    /** Leaves the socket open until the server closes it, and reports nothing more. */
    void abandon() {
        listener = null;
    }

    /** Resets the socket, and reports nothing more. */
    void close() {
        abandon();
        try {
            socket.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void fail(String why) {
        Listener last = listener;
        close();
        if (last != null) {
            last.closed(why);
        }
    }

    private static ByteBuffer field(ByteBuffer buffer, byte[] value) {
        return buffer.putShort((short) value.length).put(value);
    }

    private void property(ByteBuffer buffer, byte id, int value) {
        if (isVersion5) {
            buffer.put((byte) 5).put(id).putInt(value);
        }
    }

    private ByteBuffer noProperties() {
        return isVersion5 ? output.put((byte) 0) : output;
    }

    private ByteBuffer begin(int type, int length) {
        if (output.position() == 0) {
            reactor.unflushed.add(this);
        }
        if (output.remaining() < length + 5) {
            output = ByteBuffer.allocate(2 * output.capacity() + length).put(output.flip());
        }
        output.put((byte) type);
        int rest = length;
        for (; rest > 0x7F; rest >>= 7) {
            output.put((byte) (rest | 0x80));
        }
        return output.put((byte) rest);
    }

    void flush() {
        if (!key.isValid() || !socket.isConnected()) {
            return;
        }
        try {
            hasSent |= socket.write(output.flip()) > 0;
            key.interestOps(SelectionKey.OP_READ | (output.hasRemaining() ? SelectionKey.OP_WRITE : 0));
            output.compact();
        } catch (IOException e) {
            fail(e.getMessage());
        }
    }

    void ready() {
        try {
            if (key.isValid() && (key.isConnectable() ? socket.finishConnect() : key.isWritable())) {
                flush();
            }
            if (key.isValid() && key.isReadable()) {
                read();
            }
        } catch (IOException e) {
            fail(e.getMessage());
        }
    }

    private void read() throws IOException {
        ByteBuffer input = reactor.input.clear().put(partial);
        if (socket.read(input) < 0) {
            fail("the server closed the socket");
            return;
        }
        int end = input.flip().limit();
        partial = NOTHING;
        while (listener != null && input.hasRemaining()) {
            int start = input.position();
            int type = input.get() & 0xFF;
            int length = varint(input);
            if (length < 0 || length > input.remaining()) {
                partial = new byte[end - start];
                input.get(start, partial);
                return;
            }
            int next = input.position() + length;
            decode(type, input.limit(next));
            input.limit(end).position(next);
        }
    }

    /** Returns -1 if the number is incomplete. */
    private static int varint(ByteBuffer input) {
        for (int value = 0, shift = 0; input.hasRemaining(); shift += 7) {
            byte next = input.get();
            value |= (next & 0x7F) << shift;
            if (next >= 0) {
                return value;
            }
        }
        return -1;
    }

    private void decode(int type, ByteBuffer body) {
        switch ((type & 0xF0) == PUBLISH ? PUBLISH : type) {
            case PUBLISH -> {
                int qos = type >> 1 & 3;
                skip(body, body.getChar());
                listener.message(qos, qos > 0 ? body.getChar() : 0, skipProperties(body));
            }
            case CONNACK -> {
                boolean sessionPresent = body.get() == 1;
                int reason = reason(body);
                if (reason == 0) {
                    listener.accepted(sessionPresent);
                } else {
                    fail(String.format("CONNACK 0x%02X", reason));
                }
            }
            case PUBACK, PUBREC, PUBREL, PUBCOMP -> listener.acknowledgement(type, body.getChar(), reason(body));
            case SUBACK -> listener.acknowledgement(type, body.getChar(), reason(skipProperties(body)));
            case DISCONNECT -> fail(String.format("DISCONNECT 0x%02X", reason(body)));
            default -> throw new IllegalStateException(String.format("the server sent a packet of type 0x%02X", type));
        }
    }

    private static int reason(ByteBuffer body) {
        return body.hasRemaining() ? body.get() & 0xFF : 0;
    }

    private ByteBuffer skipProperties(ByteBuffer body) {
        return isVersion5 ? skip(body, varint(body)) : body;
    }

    private static ByteBuffer skip(ByteBuffer body, int bytes) {
        return body.position(body.position() + bytes);
    }
}
