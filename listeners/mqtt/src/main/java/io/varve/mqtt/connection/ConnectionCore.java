// SPDX-License-Identifier: Apache-2.0
package io.varve.mqtt.connection;

import static java.util.Objects.requireNonNull;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.varve.broker.listener.ListenerPolicy;
import io.varve.broker.mqtt.device.Device;
import io.varve.broker.mqtt.device.DeviceObserver.Disconnect;
import io.varve.broker.mqtt.device.DeviceRefusal;
import io.varve.broker.mqtt.device.Devices;
import io.varve.broker.security.ClientText;
import io.varve.mqtt.packet.FixedHeader;
import io.varve.mqtt.packet.Packet;
import io.varve.mqtt.packet.PacketReader;
import io.varve.mqttcoordinator.device.FromDevice;
import io.varve.mqttcoordinator.device.ReasonCodes;
import io.varve.mqttcoordinator.device.ToDevice;
import io.varve.transport.SocketServer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The life cycle of one MQTT connection: framing, CONNECT, timeouts and the end. Every event is a turn, which parses the packets that are admitted,
 * and then calls the cores and the socket once. <i>Confined to the connection's event loop</i>, except for the methods of {@link Device.Listener}.
 */
public final class ConnectionCore implements Device.Listener {
    private static final long CONNECT_SECONDS = 10;
    private static final long LOGIN_SECONDS = 30;
    private static final long ATTACH_SECONDS = 45; // longer than the relay waits for an unreachable shard
    private static final long RETRY_NANOS = Turns.SECOND / 10;

    /** How long a socket stays open for the client to read the last packets. */
    private static final long LINGER_NANOS = 2 * Turns.SECOND;

    private static final String CLUSTER_LIMIT = " (more needs room in max.message.bytes of __mqtt_state)";

    private static final Runnable NOTHING = () -> {};

    private enum State {
        NEW,
        AUTHENTICATING,
        ATTACHING,
        CONNECTED,
        /** The client has ended the connection, and still gets the answers to its earlier packets. */
        LEAVING,
        /** The node has sent its last packet. */
        REFUSED,
        CLOSED
    }

    private final Wire wire;
    private final ListenerPolicy policy;
    private final Devices devices;
    private final Turns turns;
    private final Inbox inbox;
    private final Negotiation terms;
    private State state = State.NEW;
    private Disconnect ending = Disconnect.CONNECTION_LOST;
    private @Nullable Device device;
    private @Nullable Conversation conversation;
    private long sinceNanos; // the start of the state; while connected, the client's last activity
    private boolean admitted; // the incomplete packet at the head of the inbox
    private boolean paused;
    private boolean inputEnded;

    public ConnectionCore(Wire wire, ListenerPolicy policy, Devices devices) {
        this.wire = wire;
        this.policy = policy;
        this.devices = devices;
        this.terms = new Negotiation(devices.limits(), devices.largeConnects());
        this.turns = new Turns(wire, this::endOfRead);
        this.inbox = new Inbox(
                turns, devices.input(), () -> evict(Disconnect.LIMIT, "unprocessed packets (chunk.budget.bytes)"));
        this.sinceNanos = turns.nanos;
    }

    public void start() {
        turn(() -> {
            if (!devices.socketOpened()) {
                refuse(
                        new DeviceRefusal(0, "the node has too many MQTT sockets (mqtt.max.connections)"),
                        Disconnect.LIMIT);
                close();
            }
        });
    }

    /** Returns how much the next read may bring. */
    public int readBytes() {
        return inbox.readBytes();
    }

    /** Takes over the bytes of a read, which are parsed at {@link #endOfRead}. */
    public void received(ByteBuf bytes) {
        if (hasEnded() || inputEnded) {
            bytes.release();
            return;
        }
        turns.begin();
        inbox.add(bytes);
        if (state == State.CONNECTED) {
            sinceNanos = turns.nanos;
        }
    }

    public void endOfRead() {
        turn(NOTHING);
    }

    /** Nothing more will arrive. The packets that have arrived are still processed. */
    public void endOfInput() {
        turn(() -> inputEnded = true);
    }

    /** The socket has finished the write that it could not take at once. */
    public void written() {
        turn(() -> {
            if (conversation != null) {
                conversation.outbox.written();
                // Before the next packet is admitted, since the unread answers may have been what paused it.
                if (state == State.CONNECTED) {
                    conversation.outbox.flush();
                }
            }
        });
    }

    /** Ends the connection from the node's side. */
    public void abort(DeviceRefusal refusal) {
        turn(() -> refuse(refusal, refusal.kind()));
    }

    @Override
    public void onEvents(List<ToDevice> events) {
        wire.execute(() -> turn(() -> events.forEach(this::handleOrRefuse)));
    }

    @Override
    public void onRoom() {
        wire.execute(this::endOfRead);
    }

    @Override
    public void onRevoked(String why) {
        wire.execute(() -> abort(new DeviceRefusal(ReasonCodes.NOT_AUTHORIZED, why)));
    }

    @Override
    public CompletableFuture<Void> catchUp() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        wire.execute(() -> awaitSilence(done, wire.nanos() + Turns.SECOND));
        return done;
    }

    /** The event loop polls its sockets before it runs a new timer, even one without delay. */
    private void awaitSilence(CompletableFuture<Void> done, long deadlineNanos) {
        long activeNanos = sinceNanos;
        Runnable check = () -> {
            if (hasEnded() || (!paused && sinceNanos == activeNanos) || wire.nanos() >= deadlineNanos) {
                done.complete(null);
            } else {
                awaitSilence(done, deadlineNanos);
            }
        };
        var unused = wire.schedule(check, paused ? RETRY_NANOS / 10 : 0);
    }

    private void evict(Disconnect kind, String what) {
        wire.execute(() -> turn(() -> refuse(
                new DeviceRefusal(
                        ReasonCodes.QUOTA_EXCEEDED,
                        "this client was the slowest when the node ran out of room for " + what),
                kind)));
    }

    private void turn(Runnable event) {
        turns.begin();
        try {
            event.run();
            if (!hasEnded()) {
                read();
            }
            if (conversation != null
                    && (state == State.CONNECTED || state == State.LEAVING)
                    && conversation.endTurn()) {
                refuse(
                        new DeviceRefusal(
                                ReasonCodes.QUOTA_EXCEEDED,
                                "the client has read nothing for "
                                        + devices.output().stallTimeout().toSeconds() + " s"),
                        Disconnect.SLOW_SUBSCRIBER);
            }
            checkTimeout();
        } catch (RuntimeException failure) {
            refuse(failure);
        }
        if (device != null) {
            device.flush();
        }
        // A client may wait for the close before it reconnects, so that must follow the session's confirmation.
        if ((state == State.LEAVING && !isAttached()) || state == State.REFUSED) {
            boolean clientDone = state == State.LEAVING || inputEnded || ending == Disconnect.SHUTDOWN;
            boolean blocked = conversation != null && conversation.outbox.isBlocked();
            if (blocked || (clientDone && !isAttached()) || turns.reached(sinceNanos + LINGER_NANOS)) {
                close();
            }
        }
    }

    private void read() {
        boolean wasPaused = paused;
        paused = false;
        boolean more = true;
        while (more && inbox.bytes().isReadable()) {
            more = readPacket();
        }
        if (hasEnded()) {
            return;
        }
        if (paused != wasPaused) {
            wire.setReading(!paused);
        }
        if (state == State.CONNECTED && (paused || wasPaused)) {
            sinceNanos = turns.nanos; // The keep-alive is suspended while the node does not read.
        }
        if (inbox.endTurn(paused || wasPaused, conversation == null ? 0 : conversation.publishes.aliasBytes())) {
            throw new DeviceRefusal(
                    DeviceRefusal.KEEP_ALIVE_TIMEOUT,
                    "the rest of a packet did not arrive within "
                            + devices.input().stallTimeout().toSeconds() + " s");
        }
        if (wasPaused && !paused && inbox.bytes().isReadable()) {
            turns.wakeAt(turns.nanos + Turns.SECOND);
        }
        if (inputEnded && !paused && (state == State.NEW || state == State.CONNECTED)) {
            end(
                    State.LEAVING,
                    Disconnect.CONNECTION_LOST,
                    new FromDevice.Close(false, -1, "the connection was closed without DISCONNECT"));
        }
    }

    /** Returns false if the next packet is incomplete or has to wait. */
    private boolean readPacket() {
        if (state == State.AUTHENTICATING || state == State.ATTACHING) {
            paused = true;
            return false;
        }
        ByteBuf bytes = inbox.bytes();
        FixedHeader header = state == State.NEW ? terms.connectHeader(bytes) : laterHeader(bytes);
        if (header == null) {
            return false;
        }
        if (conversation != null && !admitted && !conversation.admits(header)) {
            paused = true;
            return false;
        }
        if (state == State.NEW && !terms.admits(header)) {
            paused = true;
            turns.wakeAt(turns.nanos + RETRY_NANOS);
            return false;
        }
        admitted = bytes.readableBytes() < header.packetBytes();
        paused = admitted
                ? !inputEnded && !inbox.mayComplete(header.packetBytes())
                : state == State.NEW
                        && !devices.takesLogin(policy, wire.remoteAddress().getAddress());
        if (paused) {
            turns.wakeAt(turns.nanos + RETRY_NANOS);
        }
        if (paused || admitted) {
            return false;
        }
        Packet packet = PacketReader.read(header, inbox.take(header.packetBytes()), terms.version);
        if (packet instanceof Packet.Connect connect) {
            connect(connect);
        } else if (packet instanceof Packet.Disconnect disconnect) {
            disconnect(disconnect);
        } else {
            requireNonNull(conversation).receive(terms.withImpliedOptions(packet), header.packetBytes());
        }
        return true;
    }

    private @Nullable FixedHeader laterHeader(ByteBuf bytes) {
        FixedHeader header = FixedHeader.peek(bytes);
        if (header != null) {
            if (header.type() == MqttMessageType.CONNECT) {
                throw DeviceRefusal.protocolError("the client sent a second CONNECT");
            }
            int limit = devices.packetBytes();
            header.checkSize(
                    limit, limit == devices.limits().packetBytes() ? " (mqtt.max.packet.bytes)" : CLUSTER_LIMIT);
        }
        return header;
    }

    private void connect(Packet.Connect connect) {
        terms.negotiate(connect);
        enter(State.AUTHENTICATING);
        var login = new Devices.Login(
                policy, wire.remoteAddress().getAddress(), wire.certificates(), connect.user(), connect.password());
        var unused = devices.login(login, terms.session().getClientId())
                .whenCompleteAsync(
                        (client, failure) -> turn(() -> {
                            if (failure != null) {
                                refuse(failure);
                            } else if (state == State.AUTHENTICATING) {
                                client.open(terms.session(), this);
                                terms.endLogin();
                                device = client;
                                enter(State.ATTACHING);
                            }
                        }),
                        wire::execute);
    }

    private void disconnect(Packet.Disconnect packet) {
        if (packet.expirySeconds() > 0 && !terms.persistent) {
            throw DeviceRefusal.protocolError("DISCONNECT must not set a session expiry if that of CONNECT was 0");
        }
        boolean normal = packet.reason() == ReasonCodes.SUCCESS;
        end(
                State.LEAVING,
                Disconnect.NORMAL,
                new FromDevice.Close(
                        normal,
                        Math.min(packet.expirySeconds(), devices.limits().sessionExpirySeconds()),
                        normal
                                ? "the client disconnected"
                                : "the client disconnected with the reason code 0x%02X".formatted(packet.reason())));
    }

    /** The events behind a failed one must still be handled, because they release memory. */
    private void handleOrRefuse(ToDevice event) {
        try {
            handle(event, requireNonNull(device));
        } catch (RuntimeException failure) {
            refuse(failure);
        }
    }

    private void handle(ToDevice event, Device client) {
        if (event instanceof ToDevice.Closed closed) {
            client.close();
            refuse(new DeviceRefusal(closed.reason(), closed.why()));
        } else if (conversation != null) {
            if (event instanceof ToDevice.Published answer) {
                conversation.publishes.settle(answer);
            }
            if (state == State.CONNECTED || (state == State.LEAVING && !(event instanceof ToDevice.Deliver))) {
                conversation.handle(event);
            }
        } else if (state == State.ATTACHING && event instanceof ToDevice.Accepted accepted) {
            conversation = new Conversation(
                    turns,
                    devices,
                    client,
                    terms.writer,
                    () -> evict(Disconnect.SLOW_SUBSCRIBER, "unsent messages (read.budget.bytes)"));
            terms.accept(conversation.outbox.buffer(), accepted.sessionPresent(), devices.packetBytes());
            enter(State.CONNECTED);
            client.connected();
        }
    }

    private void checkTimeout() {
        if (state == State.NEW && turns.reached(sinceNanos + CONNECT_SECONDS * Turns.SECOND)) {
            throw paused
                    ? new DeviceRefusal(ReasonCodes.SERVER_BUSY, "too many logins are in progress: try again soon")
                    : new DeviceRefusal(
                            DeviceRefusal.KEEP_ALIVE_TIMEOUT,
                            "no complete CONNECT arrived within " + CONNECT_SECONDS + " s");
        }
        if (state == State.AUTHENTICATING && turns.reached(sinceNanos + LOGIN_SECONDS * Turns.SECOND)) {
            throw new DeviceRefusal(
                    ReasonCodes.SERVER_UNAVAILABLE,
                    "the cluster was not ready for MQTT within " + LOGIN_SECONDS + " s: see varve cluster health");
        }
        // A client that has closed only its output still gets a prompt CONNACK.
        if (state == State.ATTACHING && inputEnded && !paused && turns.reached(sinceNanos + Turns.SECOND)) {
            refuse(new DeviceRefusal(0, "the client closed the connection before CONNACK"), Disconnect.CONNECTION_LOST);
        }
        if (state == State.ATTACHING && turns.reached(sinceNanos + ATTACH_SECONDS * Turns.SECOND)) {
            throw new DeviceRefusal(
                    ReasonCodes.SERVER_UNAVAILABLE,
                    "the session was not ready within " + ATTACH_SECONDS + " s: see varve cluster health");
        }
        if (state == State.CONNECTED
                && terms.keepAliveSeconds > 0
                && turns.reached(sinceNanos + terms.keepAliveSeconds * Turns.SECOND * 3 / 2)) {
            throw new DeviceRefusal(
                    DeviceRefusal.KEEP_ALIVE_TIMEOUT, "the keep-alive of " + terms.keepAliveSeconds + " s expired");
        }
    }

    private void refuse(Throwable failure) {
        DeviceRefusal refusal = DeviceRefusal.of(failure);
        refuse(refusal, refusal.kind());
    }

    private void refuse(DeviceRefusal refusal, Disconnect kind) {
        if (hasEnded()) {
            return;
        }
        if (state == State.NEW && refusal.reason() == DeviceRefusal.PACKET_TOO_LARGE) {
            devices.loginTooLarge(policy, wire.remoteAddress().getAddress(), refusal.why());
        }
        if (kind == Disconnect.LIMIT) {
            devices.observer()
                    .limitReached(device == null ? wire.remoteAddress().getHostString() : device.clientId(), refusal);
        } else if (kind != Disconnect.SHUTDOWN) {
            SocketServer.logRefusal(
                    wire.remoteAddress(),
                    refusal.why()
                            + (device == null
                                    ? " (MQTT)"
                                    : " (MQTT client \"" + ClientText.escaped(device.clientId(), 100) + "\")"));
        }
        ByteBuf out = conversation == null ? wire.allocator().buffer() : conversation.outbox.buffer();
        if (refusal.reason() != 0 && state == State.CONNECTED) {
            terms.writer.disconnect(out, refusal.reason(), refusal.why());
        } else if (refusal.reason() != 0 && !isAttached()) {
            // After an attach the will may be published, which a refusing CONNACK would rule out.
            terms.writer.refuse(out, refusal.reason(), refusal.why());
        }
        if (conversation != null) {
            conversation.outbox.close();
        } else if (out.isReadable()) {
            wire.write(out);
        } else {
            out.release();
        }
        wire.endOutput();
        // A client whose CONNECT is refused has no will.
        end(State.REFUSED, kind, new FromDevice.Close(state != State.CONNECTED, -1, refusal.why()));
    }

    private void end(State next, Disconnect kind, FromDevice.Close close) {
        if (device != null) {
            device.send(close);
            if (state == State.CONNECTED) {
                device.disconnected(close.why());
            }
        }
        ending = kind;
        enter(next);
        inbox.close();
        terms.endLogin();
        wire.setReading(true); // Input is discarded from now on, until its end.
    }

    private void close() {
        if (conversation != null) {
            conversation.outbox.close();
        }
        enter(State.CLOSED);
        turns.cancel();
        wire.close();
        devices.socketClosed(ending);
    }

    private void enter(State next) {
        state = next;
        sinceNanos = turns.nanos;
    }

    private boolean isAttached() {
        return device != null && device.isOpen();
    }

    private boolean hasEnded() {
        return state == State.LEAVING || state == State.REFUSED || state == State.CLOSED;
    }
}
