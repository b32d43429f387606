// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.mqtt.device;

import static java.util.Objects.requireNonNull;

import io.varve.broker.clients.ClientConnection;
import io.varve.broker.data.MemoryBudget;
import io.varve.broker.security.Caller;
import io.varve.metadata.access.SecurityImage;
import io.varve.metadata.image.TopicImage;
import io.varve.mqttcoordinator.device.DeviceConnection;
import io.varve.mqttcoordinator.device.FromDevice;
import io.varve.mqttcoordinator.device.ReasonCodes;
import io.varve.mqttcoordinator.device.ToDevice;
import io.varve.mqttcoordinator.route.Route;
import io.varve.proto.MqttFilters;
import io.varve.proto.internal.v1.AttachConnection;
import io.varve.proto.v1.MqttMessage;
import io.varve.proto.v1.MqttSubscription;
import io.varve.proto.v1.Operation;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One authenticated client's way to its session, which applies its ACLs, its quotas and the produce budget. Packets are collected until
 * {@link #flush}. <i>Confined to the connection's event loop.</i>
 */
public final class Device {
    private static final int UNANSWERED_BYTES_MAX = 1 << 20;

    /** The same while the produce budget is above its soft limit. */
    private static final int SHARE_BYTES = 16 << 10;

    /** Estimates of the objects around a message on its way through the cores, and around a user property or a filter. */
    private static final int MESSAGE_BYTES = 384;

    private static final int ITEM_BYTES = 128;

    /** The connection. Its methods are called on any thread, and must only enqueue. */
    public interface Listener {
        void onEvents(List<ToDevice> events);

        /** {@link Device#hasRoom} should be asked again. */
        void onRoom();

        void onRevoked(String why);

        /** Completes when the packets that have reached the socket have been passed on, or after a short timeout. */
        CompletableFuture<Void> catchUp();
    }

    private final Devices devices;
    private final Caller caller;
    private final ClientConnection listing;
    private @Nullable Listener listener;
    private @Nullable DeviceConnection session;
    private Runnable unwatch = () -> {};
    private @Nullable List<FromDevice> packets;
    private MemoryBudget.@Nullable Account account; // open only while it holds bytes or waits
    private int willBytes;
    private int heldBytes;
    private int chargedBytes;
    private int requestBytes;
    private long roomBytes;
    private boolean waitsForRoom;
    private @Nullable SecurityImage checkedWith;
    private @Nullable String writableTopic;
    private @Nullable String readableTopic;
    private String writtenTo = ""; // the topics of the log to which those two are routed
    private String readFrom = "";

    Device(Devices devices, Caller caller) {
        this.devices = devices;
        this.caller = caller;
        this.listing = devices.clients().open("mqtt");
    }

    static int heapBytes(MqttMessage message) {
        return message.getSerializedSize() + MESSAGE_BYTES + message.getUserPropertiesCount() * ITEM_BYTES;
    }

    public String clientId() {
        return caller.clientId();
    }

    /**
     * Attaches the connection to its session. Call {@link #close} when {@link ToDevice.Closed} arrives.
     *
     * @throws DeviceRefusal if the will is not allowed, or the node has too many connections
     */
    public void open(AttachConnection.Builder connect, Listener connection) {
        if (connect.hasWill()) {
            String topic = connect.getWill().getTopic();
            if (!mayPublish(topic)) {
                throw new DeviceRefusal(
                        ReasonCodes.NOT_AUTHORIZED, caller.describe() + " may not publish to the topic of its will");
            }
            Route route = devices.sessions.routes().first(topic);
            if (route != null && !route.inward()) {
                throw new DeviceRefusal(
                        ReasonCodes.TOPIC_NAME_INVALID,
                        "the route of the will's topic takes no publishes: see varve mqtt route list");
            }
        }
        devices.acquireConnection();
        willBytes = connect.hasWill() ? connect.getWill().getSerializedSize() : 0;
        devices.socketsAccount.add(willBytes); // The relay keeps the will for the session's next coordinator.
        listener = connection;
        caller.listedIn(listing, "");
        devices.byClientId.put(clientId(), connection);
        session = devices.sessions.open(
                connect.setPrincipal(caller.principal())
                        .setAddress(caller.who().host())
                        .build(),
                connection::onEvents);
        unwatch = caller.watch(connection::onRevoked);
    }

    /** Whether the produce budget admits another publish or subscription. After false, {@link Listener#onRoom} follows. */
    public boolean hasRoom() {
        if (roomBytes <= 0) {
            settleAccount();
            roomBytes = account().admit(UNANSWERED_BYTES_MAX, SHARE_BYTES);
            waitsForRoom = roomBytes == 0;
        }
        return roomBytes > 0;
    }

    /** Passes a publish on. A denied one is answered in its turn (M1). */
    public void publish(int packetId, MqttMessage message) {
        int bytes = heapBytes(message);
        hold(bytes);
        boolean isAllowed = mayPublish(message.getTopic());
        if (isAllowed) {
            caller.activity().in(writtenTo).produced(message.getSerializedSize());
        }
        send(new FromDevice.Publish(packetId, message, isAllowed ? 0 : ReasonCodes.NOT_AUTHORIZED, bytes));
    }

    /** @param nanos the time since the publish arrived */
    public void published(ToDevice.Published answer, long nanos) {
        heldBytes -= answer.bytes();
        switch (answer.reason()) {
            case ReasonCodes.SUCCESS -> devices.observer().published(answer.qos(), nanos);
            case ReasonCodes.NOT_AUTHORIZED -> devices.observer().dropped(DeviceObserver.Drop.NOT_AUTHORIZED);
            case ReasonCodes.SERVER_BUSY -> {} // The cores have counted it.
            default -> devices.observer().dropped(DeviceObserver.Drop.REFUSED);
        }
    }

    /** Passes on the subscriptions that are valid and that the ACLs allow, and returns the indexes of the others. One such request may be unanswered at a time. */
    public BitSet subscribe(int packetId, List<MqttSubscription> wanted) {
        BitSet denied = new BitSet();
        List<MqttSubscription> allowed = new ArrayList<>();
        for (int i = 0; i < wanted.size(); i++) {
            MqttSubscription one = wanted.get(i);
            requestBytes += one.getSerializedSize() + ITEM_BYTES;
            if (MqttFilters.filterProblem(one.getFilter()) == null
                    && caller.mayUseMqtt(Operation.OPERATION_READ, one.getFilter(), clientId())) {
                allowed.add(one);
            } else {
                denied.set(i);
            }
        }
        hold(requestBytes);
        send(new FromDevice.Subscribe(packetId, allowed));
        return denied;
    }

    /** Reports a SUBACK's refusals, which many clients ignore. */
    public void subscriptionsRefused(int count, String why) {
        devices.observer().subscriptionsRefused(count, clientId(), why);
    }

    public void unsubscribe(int packetId, List<String> filters) {
        requestBytes = filters.stream()
                .mapToInt(filter -> filter.length() + ITEM_BYTES)
                .sum();
        hold(requestBytes);
        send(new FromDevice.Unsubscribe(packetId, filters));
    }

    /** The SUBSCRIBE or UNSUBSCRIBE has been answered. */
    public void requestAnswered() {
        heldBytes -= requestBytes;
        requestBytes = 0;
    }

    /** Passes on a packet that needs no permission: an acknowledgement, or the end of the connection. */
    public void send(FromDevice packet) {
        if (packets == null) {
            packets = new ArrayList<>();
        }
        packets.add(packet);
    }

    /** Whether the ACLs allow a delivery. A denied one is counted. */
    public boolean mayReceive(String topic) {
        forgetOutdatedChecks();
        if (!topic.equals(readableTopic)) {
            if (!caller.seesMqtt(Operation.OPERATION_READ, topic, clientId())) {
                devices.observer().dropped(DeviceObserver.Drop.NOT_AUTHORIZED);
                return false;
            }
            readableTopic = topic;
            readFrom = routed(topic);
        }
        return true;
    }

    /** Counts the delivery that {@link #mayReceive} has just allowed. */
    public void delivered(int bytes) {
        caller.activity().in(readFrom).consumed(bytes);
    }

    private String routed(String topic) {
        Route route = devices.sessions.routes().first(topic);
        return route == null
                ? ""
                : devices.image
                        .get()
                        .topic(route.topicId())
                        .map(TopicImage::name)
                        .orElse("");
    }

    private boolean mayPublish(String topic) {
        forgetOutdatedChecks();
        if (!topic.equals(writableTopic)) {
            if (SystemTopics.isReadOnly(topic) || !caller.mayUseMqtt(Operation.OPERATION_WRITE, topic, clientId())) {
                return false;
            }
            writableTopic = topic;
            writtenTo = routed(topic);
        }
        return true;
    }

    @SuppressWarnings("ReferenceEquality") // The image is the same object until it changes.
    private void forgetOutdatedChecks() {
        SecurityImage now = devices.image.get().security();
        if (now != checkedWith) {
            checkedWith = now;
            writableTopic = null;
            readableTopic = null;
        }
    }

    /** Charges the produce quota, and returns the milliseconds that the next publish must wait. */
    public int produced(long bytes) {
        return caller.produced(bytes);
    }

    /** Charges the consume quota, and returns the milliseconds that the next delivery must wait. */
    public int consumed(long bytes) {
        return caller.consumed(bytes);
    }

    /** Records the accepted connection under {@code $SYS/clients}, if a route asks for that. */
    public void connected() {
        devices.systemTopics.clientEvent(caller, "connected", "");
    }

    /** Records the end of an accepted connection in the same way. */
    public void disconnected(String why) {
        devices.systemTopics.clientEvent(caller, "disconnected", why);
    }

    /** Ends a turn: the budget is updated and the cores are called once for all its packets. */
    public void flush() {
        settleAccount();
        roomBytes = 0;
        if (account != null && heldBytes == 0 && !waitsForRoom) {
            account.close();
            account = null;
        }
        if (packets != null && session != null) {
            session.send(packets);
        }
        packets = null;
    }

    /** Whether the cores still know the connection. */
    public boolean isOpen() {
        return session != null;
    }

    public void close() {
        session = null;
        heldBytes = 0;
        waitsForRoom = false;
        flush();
        unwatch.run();
        listing.close();
        devices.byClientId.remove(clientId(), listener);
        devices.connections.release();
        devices.socketsAccount.add(-willBytes);
    }

    private void hold(int bytes) {
        heldBytes += bytes;
        roomBytes -= bytes;
    }

    private void settleAccount() {
        if (heldBytes > chargedBytes) {
            account().charge(heldBytes - chargedBytes);
        } else if (heldBytes < chargedBytes) {
            account().release(chargedBytes - heldBytes);
        }
        chargedBytes = heldBytes;
    }

    private MemoryBudget.Account account() {
        if (account == null) {
            account = devices.produceBudget.open(() -> caller, requireNonNull(listener)::onRoom);
        }
        return account;
    }
}
