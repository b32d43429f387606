// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.relay;

import io.varve.mqttcoordinator.device.FromDevice;
import io.varve.mqttcoordinator.device.ReasonCodes;
import io.varve.mqttcoordinator.device.ToDevice;
import io.varve.mqttcoordinator.link.Cores;
import io.varve.mqttcoordinator.link.MqttObserver;
import io.varve.proto.internal.v1.AttachConnection;
import io.varve.proto.internal.v1.CloseConnection;
import io.varve.proto.internal.v1.DeliverMessage;
import io.varve.proto.internal.v1.DevicePacket;
import io.varve.proto.internal.v1.SessionPacket;
import io.varve.proto.internal.v1.ShardBatch;
import io.varve.proto.internal.v1.SubscriptionList;
import io.varve.proto.v1.MqttSubscription;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One socket. It keeps the packets that the shard has not answered and the open packet ids, so that a new coordinator can continue (M12). <i>Confined to the loop.</i> */
final class RelayedConnection {
    private static final int PACKET_BYTES = 32;

    private final RelayChannel channel;
    private final long number;
    private final AttachConnection connect;
    private final Consumer<List<ToDevice>> device;
    private final MqttObserver observer;
    private final Deque<FromDevice> waiting = new ArrayDeque<>(1);
    private final Deque<FromDevice.Publish> unsettled = new ArrayDeque<>(1);
    private final Deque<Integer> releases = new ArrayDeque<>(1);
    private final Map<Integer, Boolean> openIds = new LinkedHashMap<>(2); // whether PUBREC has arrived
    private final List<Integer> finishedIds = new ArrayList<>(0); // since the attach that listed them as open
    private List<ToDevice> events = new ArrayList<>(0);
    private @Nullable FromDevice barrier; // the SUBSCRIBE, UNSUBSCRIBE or end that is in flight
    private boolean attachSent;
    private boolean attached;
    private boolean accepted;
    private boolean closeConfirmed;
    private boolean ended;
    private long detachedMillis;

    RelayedConnection(
            Cores cores, RelayChannel channel, long number, AttachConnection connect, Consumer<List<ToDevice>> device) {
        this.channel = channel;
        this.number = number;
        this.connect = connect;
        this.device = device;
        this.observer = cores.observer();
        this.detachedMillis = cores.steadyMillis();
    }

    void attach() {
        AttachConnection.Builder attach =
                connect.toBuilder().setRepeatedAttach(attachSent).addAllOpenPacketIds(openIds.keySet());
        channel.send(packet(0).setAttach(attach), connect.getSerializedSize());
        attachSent = true;
        finishedIds.clear();
    }

    void detach(long nowMillis) {
        if (attached) {
            attached = false;
            detachedMillis = nowMillis;
        }
        if (closeConfirmed) {
            end(ReasonCodes.SUCCESS, "");
        }
    }

    void giveUpAfter(long limitMillis, long nowMillis) {
        if (nowMillis - detachedMillis >= limitMillis) {
            // After an attach with an unknown outcome a will may be published, which a refusing CONNACK would rule out.
            end(
                    attachSent && !accepted
                            ? ReasonCodes.SUCCESS
                            : accepted ? ReasonCodes.SERVER_BUSY : ReasonCodes.SERVER_UNAVAILABLE,
                    "the session's coordinator was unreachable for " + limitMillis / 1000 + " s");
        }
    }

    void fromDevice(List<FromDevice> packets) {
        for (FromDevice packet : ended ? List.<FromDevice>of() : packets) {
            if (packet instanceof FromDevice.Done done) {
                if (openIds.remove(done.packetId()) != null && !attached) {
                    finishedIds.add(done.packetId());
                }
                sendIfAttached(packet(done.packetId()).setDone(true));
            } else if (packet instanceof FromDevice.Received received) {
                openIds.replace(received.packetId(), true);
                sendIfAttached(packet(received.packetId()).setReceived(true));
            } else if (packet instanceof FromDevice.Written written) {
                sendIfAttached(packet(0).setWrittenBytes(written.bytes()));
            } else if (packet instanceof FromDevice.Close && !attachSent && waiting.isEmpty()) {
                end(ReasonCodes.SUCCESS, ""); // A late attach would take over the client's next connection.
            } else {
                waiting.add(packet);
            }
        }
        forward();
    }

    /** A SUBSCRIBE waits for earlier publishes, so that it finds them retained, and later packets wait for it. */
    private void forward() {
        while (attached && barrier == null && !waiting.isEmpty()) {
            if (waiting.peek() instanceof FromDevice.Subscribe && !unsettled.isEmpty()) {
                return;
            }
            FromDevice packet = waiting.remove();
            if (packet instanceof FromDevice.Publish publish) {
                unsettled.add(publish);
                sendPublish(publish);
                answerRefused();
            } else if (packet instanceof FromDevice.Release release) {
                releases.add(release.packetId());
                sendIfAttached(packet(release.packetId()).setRelease(true));
            } else {
                barrier = packet;
                sendBarrier();
            }
        }
    }

    private void sendPublish(FromDevice.Publish publish) {
        if (publish.refusal() == 0) {
            channel.send(
                    packet(publish.packetId()).setPublish(publish.message()),
                    publish.message().getSerializedSize() + PACKET_BYTES);
        }
    }

    private void sendBarrier() {
        SubscriptionList.Builder list = SubscriptionList.newBuilder();
        if (barrier instanceof FromDevice.Subscribe subscribe) {
            SubscriptionList all =
                    list.addAllSubscriptions(subscribe.subscriptions()).build();
            channel.send(packet(subscribe.packetId()).setSubscribe(all), all.getSerializedSize());
        } else if (barrier instanceof FromDevice.Unsubscribe unsubscribe) {
            unsubscribe
                    .filters()
                    .forEach(filter ->
                            list.addSubscriptions(MqttSubscription.newBuilder().setFilter(filter)));
            channel.send(
                    packet(unsubscribe.packetId()).setUnsubscribe(list),
                    list.build().getSerializedSize());
        } else if (barrier instanceof FromDevice.Close close) {
            CloseConnection.Builder end =
                    CloseConnection.newBuilder().setNormal(close.normal()).setWhy(close.why());
            sendIfAttached(
                    packet(0).setClose(close.expirySeconds() < 0 ? end : end.setExpirySeconds(close.expirySeconds())));
        }
    }

    void receive(SessionPacket packet, ShardBatch batch) {
        int id = packet.getPacketId();
        switch (packet.getBodyCase()) {
            case ACCEPTED -> accept(packet.getAccepted());
            case SETTLED -> {
                for (int i = 0; i < packet.getSettled(); i++) {
                    answer(unsettled.remove(), packet.getReason()); // M1
                    answerRefused();
                }
            }
            case COMPLETED -> {
                releases.removeFirstOccurrence(id);
                emit(new ToDevice.Completed(id, packet.getReason()));
            }
            case REASONS -> {
                List<Integer> reasons = packet.getReasons().getReasonsList();
                emit(
                        barrier instanceof FromDevice.Subscribe
                                ? new ToDevice.Subscribed(id, reasons)
                                : new ToDevice.Unsubscribed(id, reasons));
                barrier = null;
            }
            case DELIVER -> {
                DeliverMessage flags = packet.getDeliver();
                if (id != 0) {
                    openIds.put(id, false);
                }
                emit(new ToDevice.Deliver(
                        id,
                        batch.getMessages(flags.getMessage()),
                        flags.getQos(),
                        flags.getRetain(),
                        flags.getDuplicate(),
                        flags.getSubscriptionIdsList()));
            }
            case RELEASE -> {
                openIds.put(id, true);
                emit(new ToDevice.Release(id));
            }
            case CLOSED -> {
                closeConfirmed = packet.getReason() == ReasonCodes.SUCCESS && attached;
                if (!closeConfirmed) {
                    end(packet.getReason(), packet.getClosed());
                }
            }
            case BODY_NOT_SET -> {}
        }
        if (closeConfirmed && unsettled.isEmpty()) {
            end(ReasonCodes.SUCCESS, "");
        }
        forward();
    }

    /** Repeats what an earlier channel may have lost. */
    private void accept(boolean sessionPresent) {
        attached = true;
        if (!accepted) {
            accepted = true;
            emit(new ToDevice.Accepted(sessionPresent));
        }
        finishedIds.forEach(id -> sendIfAttached(packet(id).setDone(true))); // M10
        openIds.forEach((id, received) -> {
            if (received) {
                sendIfAttached(packet(id).setReceived(true));
            }
        });
        releases.forEach(id -> sendIfAttached(packet(id).setRelease(true)));
        for (int left = unsettled.size(); left > 0; left--) {
            FromDevice.Publish publish = unsettled.remove();
            if (publish.packetId() == 0 && publish.refusal() == 0) { // M9
                observer.dropped(MqttObserver.Drop.UNAVAILABLE, 1);
                publish = new FromDevice.Publish(0, publish.message(), ReasonCodes.SERVER_BUSY, publish.bytes());
            }
            unsettled.add(publish);
            sendPublish(publish);
        }
        answerRefused();
        sendBarrier();
    }

    private void answerRefused() {
        while (!unsettled.isEmpty() && unsettled.element().refusal() != 0) {
            FromDevice.Publish publish = unsettled.remove();
            answer(publish, publish.refusal());
        }
    }

    private void answer(FromDevice.Publish publish, int reason) {
        emit(new ToDevice.Published(publish.packetId(), publish.message().getQos(), reason, publish.bytes()));
    }

    private void end(int reason, String why) {
        emit(new ToDevice.Closed(reason, why));
        ended = true;
        attached = false;
        channel.connections.remove(number);
    }

    private void sendIfAttached(DevicePacket.Builder packet) {
        if (attached) {
            channel.send(packet, PACKET_BYTES);
        }
    }

    private DevicePacket.Builder packet(int packetId) {
        return DevicePacket.newBuilder().setConnection(number).setPacketId(packetId);
    }

    private void emit(ToDevice event) {
        if (events.isEmpty()) {
            channel.hasEvents(this);
        }
        events.add(event);
    }

    void flushEvents() {
        List<ToDevice> ready = events;
        events = new ArrayList<>(0);
        device.accept(ready);
    }
}
