// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.mqtt;

import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.NullUnmarked;

/** The MQTT 3.1.1 clients of one benchmark. A client retries until it is ready; a later disconnect fails the run. */
@NullUnmarked
final class Clients {
    /** Fits the smallest listen backlog among the servers, so that no connection waits for a repeated SYN. */
    static final int POLITE = 100;

    static final int PAYLOAD_BYTES = 100;
    private static final int CONNECTS_PER_TURN = 200;
    private static final int RETRY_MILLIS = 250;
    private static final int STALL_SECONDS = 30;

    final Reactor reactor;
    /** Begins all client ids and topic names, so that the sessions of an earlier benchmark match nothing. */
    final String prefix = "b" + ProcessHandle.current().pid();

    private int created;
    private int pending;
    private String lastFailure = "no response";

    Clients(Reactor reactor) {
        this.reactor = reactor;
    }

    /** Connects the clients to the servers in turn, and waits until all have subscribed. */
    void connect(List<? extends Client> clients, List<InetSocketAddress> servers, int concurrency) {
        Queue<Client> waiting = new ArrayDeque<>(clients);
        long left = reactor.drain(STALL_SECONDS, () -> {
            for (int i = 0; i < CONNECTS_PER_TURN && pending < concurrency && !waiting.isEmpty(); i++) {
                Client client = waiting.remove();
                client.server = servers.get(waiting.size() % servers.size());
                pending++;
                client.open();
            }
            return pending + waiting.size();
        });
        if (left > 0) {
            throw new IllegalStateException(
                    left + " of " + clients.size() + " clients did not connect: " + lastFailure);
        }
    }

    class Client implements Connection.Listener {
        Connection connection;
        private final String id = prefix + "c" + created++;
        private final boolean isPersistent;
        private final int filterQos;
        private String filter;
        private InetSocketAddress server;
        private boolean isReady;

        Client() {
            this(false, null, 0);
        }

        /** The client subscribes only once, however often it connects. */
        Client(boolean isPersistent, String filter, int filterQos) {
            this.isPersistent = isPersistent;
            this.filter = filter;
            this.filterQos = filterQos;
        }

        private void open() {
            isReady = false;
            connection = new Connection(reactor, server, false, this);
            connection.connect(id, isPersistent, null);
        }

        private void ready() {
            filter = null;
            isReady = true;
            pending--;
        }

        void published() {}

        @Override
        public void message(int qos, int packetId, ByteBuffer payload) {}

        @Override
        public void accepted(boolean sessionPresent) {
            if (filter == null) {
                ready();
            } else {
                connection.subscribe(filter, filterQos);
            }
        }

        @Override
        public void acknowledgement(int type, int packetId, int reason) {
            if (type == Connection.PUBACK) {
                published();
            } else if (reason == filterQos) {
                ready();
            } else {
                connection.close();
                closed(String.format("SUBACK 0x%02X", reason));
            }
        }

        @Override
        public void closed(String why) {
            if (isReady) {
                throw new IllegalStateException("client " + id + " was disconnected: " + why);
            }
            lastFailure = why;
            reactor.after(RETRY_MILLIS, this::open);
        }
    }
}
