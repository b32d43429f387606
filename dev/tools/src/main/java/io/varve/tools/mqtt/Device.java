// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.mqtt;

import io.varve.tools.Ledger;
import java.nio.ByteBuffer;
import java.time.LocalTime;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullUnmarked;

/**
 * A client with a persistent session, which keeps the state of QoS 1 and 2 across its connections. Each connection has
 * its own will. Odd numbers speak MQTT 5.0, and a fifth of those delay their wills beyond the end of the run.
 */
@NullUnmarked
final class Device implements Connection.Listener {
    private static final int WINDOW = 8;
    private static final int WILL_DELAY_SECONDS = 36_000;
    /** Long enough for a coordinator to notice a dead node's connections by its timeout instead of by a takeover. */
    private static final int LONG_ABSENCE_MILLIS = 20_000;

    private enum State {
        OFFLINE,
        CONNECTING,
        CONNECTED,
        DISCONNECTING
    }

    private final Fleet fleet;
    private final Messages messages;
    private final int number;
    private final boolean delaysWill;
    private final Map<Integer, Messages.Message> inFlight = new LinkedHashMap<>();
    private final Set<Integer> awaitingPubcomp = new HashSet<>();
    private final Set<Integer> awaitingPubrel = new HashSet<>();
    private State state = State.OFFLINE;
    private Connection connection;
    private Messages.Message will;
    private Fleet.NodeProcess node;
    private boolean isSubscribed;

    Device(Fleet fleet, int number) {
        this.fleet = fleet;
        this.messages = fleet.messages;
        this.number = number;
        this.delaysWill = number % 10 == 1;
    }

    boolean isOnline() {
        return state == State.CONNECTED && isSubscribed;
    }

    boolean isAtRest() {
        return isOnline() && inFlight.isEmpty() && awaitingPubrel.isEmpty();
    }

    void connect() {
        state = State.CONNECTING;
        node = fleet.nodeOtherThan(node);
        will = messages.add(true, 2, number, fleet.anyGroup());
        will.due = Ledger.Due.NO;
        will.outcome = "still connected";
        var message = new Connection.Will(will.topic(), will.payload(), delaysWill ? WILL_DELAY_SECONDS : 0);
        connection = new Connection(fleet.reactor, node.address, number % 2 == 1, this);
        connection.connect("device-" + number, !fleet.sabotages(), fleet.sabotages() ? null : message);
    }

    @Override
    public void accepted(boolean sessionPresent) {
        state = State.CONNECTED;
        messages.count("connections", 1);
        if (isSubscribed && !sessionPresent) {
            messages.violation("lost sessions", this);
            isSubscribed = false;
            awaitingPubrel.clear();
        }
        if (!isSubscribed) {
            subscribe();
            return;
        }
        resend();
    }

    private void subscribe() {
        connection.subscribe("run/" + number / Messages.GROUP + "/+", 2);
    }

    private void resend() {
        inFlight.forEach((id, message) -> {
            if (awaitingPubcomp.contains(id)) {
                connection.acknowledge(Connection.PUBREL, id);
            } else {
                connection.publish(message.topic(), message.qos, id, true, message.payload());
            }
        });
    }

    void publish() {
        if (!isOnline() || inFlight.size() >= WINDOW) {
            return;
        }
        Messages.Message message = messages.add(false, 1 + fleet.random.nextInt(2), number, fleet.anyGroup());
        if (fleet.sabotages()) {
            message.due = Ledger.Due.YES;
            return;
        }
        send(message);
        if (fleet.sabotages()) {
            send(message);
        }
    }

    /** Takes the lowest free packet id, which exposes a server that remembers a released id. */
    private void send(Messages.Message message) {
        int id = 1;
        while (inFlight.containsKey(id)) {
            id++;
        }
        inFlight.put(id, message);
        connection.publish(message.topic(), message.qos, id, false, message.payload());
    }

    @Override
    public void message(int qos, int packetId, ByteBuffer payload) {
        if (state != State.CONNECTED) {
            return;
        }
        if ((qos < 2 || awaitingPubrel.add(packetId)) && !fleet.sabotages()) {
            messages.delivered(number, qos, payload);
        }
        connection.acknowledge(qos == 2 ? Connection.PUBREC : Connection.PUBACK, packetId);
        sometimesMove();
    }

    @Override
    public void acknowledgement(int type, int packetId, int reason) {
        if (state != State.CONNECTED) {
            return;
        }
        if (type == Connection.SUBACK && reason >= Connection.FIRST_FAILURE) {
            messages.notice("refused subscriptions", this);
            subscribe();
        } else if (type == Connection.SUBACK) {
            isSubscribed = true;
            resend();
        } else if (type == Connection.PUBREL) {
            awaitingPubrel.remove(packetId);
            connection.acknowledge(Connection.PUBCOMP, packetId);
        } else {
            settle(type, packetId, reason);
        }
        sometimesMove();
    }

    private void settle(int type, int packetId, int reason) {
        Messages.Message message = inFlight.get(packetId);
        int ofQos2 = awaitingPubcomp.contains(packetId) ? Connection.PUBCOMP : Connection.PUBREC;
        if (message == null || type != (message.qos == 1 ? Connection.PUBACK : ofQos2)) {
            messages.violation("unexpected acknowledgements", String.format("0x%02X for %d, %s", type, packetId, this));
        } else if (type == Connection.PUBCOMP) {
            awaitingPubcomp.remove(packetId);
            inFlight.remove(packetId);
        } else if (reason >= Connection.FIRST_FAILURE) {
            message.outcome = String.format("refused with 0x%02X", reason);
            messages.notice("refused publishes", inFlight.remove(packetId));
        } else {
            message.due = Ledger.Due.YES;
            message.outcome = "acknowledged at " + LocalTime.now();
            fleet.acknowledged++;
            if (type == Connection.PUBACK) {
                inFlight.remove(packetId);
            } else {
                awaitingPubcomp.add(packetId);
                connection.acknowledge(Connection.PUBREL, packetId);
            }
        }
    }

    /** A device changes its node in the middle of an exchange, where a server is most likely to go wrong. */
    private void sometimesMove() {
        if (!fleet.isActive || !isOnline() || fleet.random.nextInt(20) != 0) {
            return;
        }
        publish();
        switch (fleet.random.nextInt(4)) {
            case 0 -> {
                connection.abandon();
                leave(Ledger.Due.YES, "taken over");
            }
            case 1 -> {
                connection.abandon();
                if (fleet.random.nextBoolean()) {
                    connection.flush();
                }
                connection.close();
                leave(fleet.sabotages() ? Ledger.Due.NO : Ledger.Due.YES, "reset by the device");
            }
            default -> {
                state = State.DISCONNECTING;
                connection.disconnect();
            }
        }
    }

    @Override
    public void closed(String why) {
        if (state == State.CONNECTING) {
            leave(why.startsWith("CONNACK") || !connection.hasSent() ? Ledger.Due.NO : Ledger.Due.UNKNOWN, why);
        } else if (state == State.DISCONNECTING) { // A node that is stopping may not have read the DISCONNECT.
            leave(node.isStopping ? Ledger.Due.UNKNOWN : Ledger.Due.NO, why);
        } else {
            if (node.isStopping) {
                messages.count("disconnects by stopped nodes", 1);
            } else {
                will.isOfBystander = true;
                fleet.bystanderDisconnected(this + ": " + why);
            }
            leave(Ledger.Due.YES, why);
        }
    }

    private void leave(Ledger.Due due, String why) {
        will.due = delaysWill ? Ledger.Due.NO : due;
        will.precedesSubscriptions = !fleet.hasStarted;
        will.outcome = state + " on node " + node.id + " until " + LocalTime.now() + ", " + why;
        int millis = state == State.CONNECTING || node.isStopping ? 100 + fleet.random.nextInt(1_000) : 0;
        boolean staysAway = fleet.isActive && state != State.CONNECTING && fleet.random.nextInt(100) == 0;
        state = State.OFFLINE;
        fleet.reactor.after(staysAway ? LONG_ABSENCE_MILLIS : millis, this::connect);
    }

    @Override
    public String toString() {
        return String.format(
                "device-%d, %s on node %d since %s, in flight %s, awaiting PUBCOMP %s and PUBREL %s",
                number, state, node.id, will.created, inFlight.keySet(), awaitingPubcomp, awaitingPubrel);
    }
}
