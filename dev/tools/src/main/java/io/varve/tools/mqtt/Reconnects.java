// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.mqtt;

import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;

/** Persistent sessions that are all connected to one node, each with an unacknowledged message, when that node dies. */
final class Reconnects {
    private static final int STALL_SECONDS = 20;
    private static final int WINDOW = 1_000;

    private final Clients clients;
    private final List<InetSocketAddress> servers;
    private final List<Session> sessions = new ArrayList<>();
    private final BitSet received = new BitSet();
    private int round;
    private boolean isResuming;
    private int absent;

    Reconnects(Clients clients, List<InetSocketAddress> servers, int count) {
        this.clients = clients;
        this.servers = servers;
        for (int i = 0; i < count; i++) {
            sessions.add(new Session(i));
        }
    }

    /** Moves all sessions to the server with this index, and publishes one message to each. */
    Map<String, Number> gather(int victim) {
        round++;
        isResuming = false;
        closeAll();
        clients.connect(sessions, List.of(servers.get(victim)), WINDOW);
        Publisher publisher = new Publisher();
        clients.connect(List.of(publisher), servers, 1);
        for (int i = 0; i < WINDOW; i++) {
            publisher.publishNext();
        }
        if (clients.reactor.drain(STALL_SECONDS, () -> sessions.size() - publisher.acknowledged) > 0) {
            throw new IllegalStateException("only " + publisher.acknowledged + " publishes were acknowledged");
        }
        publisher.connection.close();
        return Map.of();
    }

    /** Connects all sessions to the other servers at once. */
    Map<String, Number> resume(int victim) {
        long start = System.nanoTime();
        isResuming = true;
        absent = 0;
        received.clear();
        closeAll();
        List<InetSocketAddress> others = new ArrayList<>(servers);
        others.remove(victim);
        clients.connect(sessions, others, sessions.size());
        double connected = (System.nanoTime() - start) / 1e9;
        long missing = clients.reactor.drain(STALL_SECONDS, () -> sessions.size() - received.cardinality());
        double resumed = (System.nanoTime() - start) / 1e9;
        return Map.of("connected", connected, "resumed", resumed, "missing", missing, "absent", absent);
    }

    private void closeAll() {
        sessions.stream().filter(one -> one.connection != null).forEach(one -> one.connection.close());
        clients.reactor.turn(1); // The selector releases the descriptors.
    }

    private final class Publisher extends Clients.Client {
        private final byte[] payload =
                ByteBuffer.allocate(Clients.PAYLOAD_BYTES).putInt(round).array();
        private int sent;
        private int acknowledged;

        Publisher() {
            clients.super();
        }

        void publishNext() {
            if (sent < sessions.size()) {
                connection.publish(Connection.bytes(clients.prefix + "/" + sent), 1, sent % 0xFFFF + 1, false, payload);
                sent++;
            }
        }

        @Override
        void published() {
            acknowledged++;
            publishNext();
        }
    }

    private final class Session extends Clients.Client {
        private final int number;

        Session(int number) {
            clients.super(true, clients.prefix + "/" + number, 1);
            this.number = number;
        }

        @Override
        public void accepted(boolean sessionPresent) {
            absent += sessionPresent ? 0 : 1;
            super.accepted(sessionPresent);
        }

        @Override
        public void message(int qos, int packetId, ByteBuffer payload) {
            if (isResuming) {
                connection.acknowledge(Connection.PUBACK, packetId);
                if (payload.getInt() == round) {
                    received.set(number);
                }
            }
        }
    }
}
