// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.proto.coordinator.v1.ConnectionId;
import io.varve.proto.coordinator.v1.StoredConnection;
import io.varve.simulation.check.MqttTruth.Logged;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Follows the committed connections of each client id, and checks Session Present (I49), wills (I50) and that connections outlive other nodes (M12). */
final class MqttSessions {
    private static final class Client {
        final List<MqttConnection> opened = new ArrayList<>();

        @Nullable
        StoredConnection stored;
        /** The last connection that was committed. */
        @Nullable
        MqttConnection last;

        /** A connection that is replaced before the shard's next write leaves no record, but may have begun or ended the session. */
        boolean hasUnrecorded() {
            return opened.stream().anyMatch(one -> one.order == 0);
        }
    }

    /** Whether the run has no fault but a rolling restart. */
    boolean isGraceful;

    private final MqttTruth truth;
    private final Map<String, Client> clients = new TreeMap<>();
    private final Map<ConnectionId, MqttConnection> byId = new HashMap<>();
    private int lastOrder;

    MqttSessions(MqttTruth truth) {
        this.truth = truth;
    }

    private Client client(String id) {
        return clients.computeIfAbsent(id, unused -> new Client());
    }

    void opened(MqttConnection connection, ConnectionId id) {
        connection.openedMillis = truth.wallMillis.getAsLong();
        client(connection.clientId()).opened.add(connection);
        byId.put(id, connection);
    }

    /** @param next null if the session has ended */
    void committed(String clientId, @Nullable StoredConnection next, long writtenMillis) {
        Client client = client(clientId);
        MqttConnection last = client.last;
        if (next == null) {
            ended(client, writtenMillis);
        } else if (!next.hasConnection()) {
            if (last != null && client.stored != null && client.stored.hasConnection() && !client.hasUnrecorded()) {
                last.lostMillis = next.getDisconnectedAtMs();
            }
        } else {
            MqttConnection connection = Objects.requireNonNull(byId.get(next.getConnection()));
            if (connection.order == 0) {
                connection.order = ++lastOrder;
                connection.lostMillis = connection.openedMillis;
                connection.isSessionPresent = next.getSessionPresent();
                connected(client, connection, writtenMillis);
                client.last = connection;
            } else if (connection != last) {
                truth.fail("M3", clientId, connection + " has its session back after " + last);
            }
        }
        client.stored = next;
    }

    private void connected(Client client, MqttConnection connection, long writtenMillis) {
        StoredConnection before = client.stored;
        MqttConnection last = client.last;
        if (before != null && before.hasConnection()) {
            truth.count("takeovers");
        }
        if (connection.connect.getCleanStart()) {
            if (connection.isSessionPresent) {
                truth.fail("I49", connection.clientId(), connection + " resumes a session despite Clean Start");
            }
            if (last != null) {
                last.isEndedByCleanStart = true;
                last.isWillDue |= !client.hasUnrecorded();
            }
        } else if (!connection.isSessionPresent) {
            ended(client, writtenMillis);
        } else if (!client.hasUnrecorded()) {
            long offlineMillis = before == null || before.hasConnection() || !truth.hasTrueClocks
                    ? 0
                    : Math.max(0, connection.openedMillis - before.getDisconnectedAtMs());
            if (before == null || offlineMillis >= 1000 * before.getExpirySeconds()) {
                truth.fail(
                        "I49",
                        connection.clientId(),
                        connection + " resumes a session that has expired or never existed");
            }
            if (last != null) {
                last.isWillDue |= offlineMillis >= last.willDelayMillis();
            }
        }
    }

    /** The session has ended without a Clean Start. */
    private void ended(Client client, long writtenMillis) {
        MqttConnection last = client.last;
        if (client.stored == null || last == null) {
            return;
        }
        truth.count("sessions expired");
        last.isWillDue |= !client.hasUnrecorded();
        boolean isEarly = truth.hasTrueClocks
                && !client.hasUnrecorded()
                && writtenMillis < last.lostMillis + 1000 * last.connect.getExpirySeconds();
        if (isEarly || last.inbox.isLasting) {
            truth.fail("I49", last.clientId(), "the session of " + last + " ended before its expiry");
        }
    }

    void accepted(MqttConnection connection, boolean isSessionPresent) {
        connection.isAccepted = true;
        if (connection.order == 0 || connection.isSessionPresent != isSessionPresent) {
            truth.fail(
                    "I49",
                    connection.clientId(),
                    connection + " has a CONNACK with Session Present " + isSessionPresent
                            + ", which is not committed");
        }
        for (MqttConnection earlier : client(connection.clientId()).opened) {
            if (earlier.order < connection.order && lacksWill(earlier)) {
                truth.fail(
                        "I50",
                        connection.clientId(),
                        connection + " is accepted before the will of " + earlier + " is in the log");
            }
        }
    }

    /** Whether a connection that has ended must have its will in the log, and does not. */
    private boolean lacksWill(MqttConnection ended) {
        return ended.isAccepted // A connection without a CONNACK may lose its will.
                && ended.connect.hasWill()
                && !ended.hasSentDisconnect
                && !truth.mayHaveRefusedWill(ended)
                && (ended.isWillDue || ended.willDelayMillis() == 0)
                && truth.copiesOf(ended.connect.getWill()).isEmpty();
    }

    void willCommitted(MqttConnection of, Logged will) {
        Client client = client(of.clientId());
        truth.count(of.willDelayMillis() == 0 ? "wills" : "wills with a delay");
        if (of.isDisconnectConfirmed || isCurrent(of)) {
            truth.fail(
                    "I50", of.clientId(), of + " is connected or has ended with DISCONNECT, but its will is published");
        } else if (of.order > 0
                && truth.copiesOf(will.message()).isEmpty()
                && client.opened.stream().anyMatch(later -> later.order > of.order && later.isAccepted)) {
            truth.fail("I50", of.clientId(), "the will of " + of + " follows the CONNACK of a later connection");
        } else if (truth.hasTrueClocks
                && !of.isEndedByCleanStart
                && !client.hasUnrecorded()
                && will.message().getTimestampMs() < of.lostMillis + of.willDelayMillis()) {
            truth.fail("I50", of.clientId(), "the will of " + of + " is published before its delay has passed");
        }
        lost(of, "its will is published");
    }

    void disconnectConfirmed(MqttConnection connection) {
        connection.isDisconnectConfirmed = true;
        if (!truth.copiesOf(connection.connect.getWill()).isEmpty()) {
            truth.fail(
                    "I50", connection.clientId(), connection + " has ended with DISCONNECT, but its will is published");
        }
    }

    /** The cluster has given up a connection. During a rolling restart, only its device, its own node or a takeover may end it. */
    void lost(MqttConnection connection, String how) {
        Client client = client(connection.clientId());
        boolean hasRival = client.last != connection || (!isCurrent(connection) && client.hasUnrecorded());
        if (isGraceful && connection.isAccepted && !connection.isEndedByDevice && !hasRival) {
            truth.fail(
                    "M12", connection.clientId(), connection + " did not survive the restart of another node: " + how);
        }
    }

    boolean isCurrent(MqttConnection connection) {
        Client client = client(connection.clientId());
        return client.last == connection && client.stored != null && client.stored.hasConnection();
    }

    /** At rest, only the lasting sessions are left, and every due will is in the log. */
    void addMissing(List<Violation> missing) {
        clients.forEach((id, client) -> {
            if (truth.lostSessions.contains(id)) {
                return;
            }
            for (MqttConnection one : client.opened) {
                if (client.stored != null && !one.inbox.isLasting) {
                    missing.add(new Violation("L12", null, "the session of " + id + " has not expired"));
                } else if (!isCurrent(one) && lacksWill(one)) {
                    missing.add(new Violation("I50", null, "the will of " + one + " is due, but not in the log"));
                }
            }
        });
    }
}
