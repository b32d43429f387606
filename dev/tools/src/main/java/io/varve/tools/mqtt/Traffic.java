// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.mqtt;

import io.varve.client.VarveClient;
import io.varve.tools.Latencies;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * Sends numbered messages from publishers to receivers, each of which expects all of them. A run ends with its last
 * delivery, so a server gains nothing by acknowledging faster than it delivers.
 */
final class Traffic {
    private static final int STALL_SECONDS = 10;
    private static final int BACKLOG_SECONDS = 2;

    /**
     * @param window the most unacknowledged messages of one publisher
     * @param backlog the most messages that are sent but not delivered
     * @param rate messages per second, or 0 for as many as possible
     */
    record Shape(int publishers, int receivers, int qos, int window, int backlog, int rate) {}

    private final Clients clients;
    private final Shape shape;
    private final ByteBuffer outgoing = ByteBuffer.allocate(Clients.PAYLOAD_BYTES);
    private final Queue<Publisher> withRoom = new ArrayDeque<>();
    private Latencies latencies = new Latencies();
    private int firstOfRun;
    private int next;
    private long unacknowledged;
    private long delivered;
    private double bestRate;

    /** With a bootstrap address, the only receiver is a consumer of Varve's log. */
    Traffic(Clients clients, List<InetSocketAddress> servers, Shape shape, @Nullable String bootstrap) {
        this.clients = clients;
        this.shape = shape;
        new Random(1).nextBytes(outgoing.array());
        for (int i = 0; i < shape.publishers(); i++) {
            withRoom.add(new Publisher(i));
        }
        List<Clients.Client> all = new ArrayList<>(withRoom);
        for (int i = 0; bootstrap == null && i < shape.receivers(); i++) {
            all.add(new Subscriber());
        }
        clients.connect(all, servers, Clients.POLITE);
        if (bootstrap != null) {
            MqttTopic log =
                    new MqttTopic(VarveClient.builder().bootstrap(bootstrap).build(), false);
            new Thread(() -> consume(log)).start();
        }
    }

    private void consume(MqttTopic log) {
        BitSet seen = new BitSet();
        while (true) {
            List<byte[]> payloads = log.poll();
            clients.reactor.post(() -> payloads.forEach(payload -> count(seen, ByteBuffer.wrap(payload))));
        }
    }

    Map<String, Number> run(double seconds) {
        firstOfRun = next;
        delivered = 0;
        latencies = new Latencies();
        long start = System.nanoTime();
        for (double elapsed = 0; elapsed < seconds; elapsed = (System.nanoTime() - start) / 1e9) {
            long limit = shape.rate() > 0 ? (long) (elapsed * shape.rate()) : sendLimit(elapsed);
            while (next - firstOfRun < limit && !withRoom.isEmpty()) {
                withRoom.remove().publish();
            }
            clients.reactor.turn(shape.rate() > 0 ? 1 : 10);
        }
        long expected = (long) (next - firstOfRun) * shape.receivers();
        clients.reactor.drain(STALL_SECONDS, () -> expected - delivered + unacknowledged);
        if (delivered == 0 || unacknowledged > 0) {
            throw new IllegalStateException(String.format(
                    "the server stalled after %d of %d deliveries, with %d publishes unacknowledged",
                    delivered, expected, unacknowledged));
        }
        Map<String, Number> result = latencies.percentiles();
        result.putAll(Map.of("delivered", delivered, "missing", expected - delivered));
        result.put("rate", Math.round(delivered * 1e9 / (System.nanoTime() - start)));
        return result;
    }

    /** A slow server gets a smaller backlog, which still keeps it busy, so that its runs end in time. */
    private long sendLimit(double elapsedSeconds) {
        long completed = delivered / shape.receivers();
        bestRate = Math.max(bestRate, completed / Math.max(1, elapsedSeconds));
        return completed + (long) Math.min(shape.backlog(), Math.max(shape.backlog() / 16, BACKLOG_SECONDS * bestRate));
    }

    private void count(BitSet seen, ByteBuffer payload) {
        int number = payload.getInt();
        if (number >= firstOfRun && number < next && !seen.get(number)) {
            seen.set(number);
            delivered++;
            if (shape.rate() > 0) {
                latencies.addSince(payload.getLong());
            }
        }
    }

    private final class Publisher extends Clients.Client {
        private final byte[] topic;
        private int packetId;
        private int inFlight;

        Publisher(int number) {
            clients.super();
            topic = Connection.bytes(clients.prefix + "/" + number);
        }

        void publish() {
            packetId = packetId % 0xFFFF + 1;
            outgoing.clear().putInt(next++).putLong(System.nanoTime());
            connection.publish(topic, shape.qos(), packetId, false, outgoing.array());
            if (shape.qos() > 0) {
                inFlight++;
                unacknowledged++;
            }
            if (inFlight < shape.window()) {
                withRoom.add(this);
            }
        }

        @Override
        void published() {
            unacknowledged--;
            if (inFlight-- == shape.window()) {
                withRoom.add(this);
            }
        }
    }

    private final class Subscriber extends Clients.Client {
        private final BitSet seen = new BitSet();

        /** A single subscriber has a persistent session, without which other servers would store nothing. */
        Subscriber() {
            clients.super(shape.receivers() == 1, clients.prefix + "/+", shape.qos());
        }

        @Override
        public void message(int qos, int packetId, ByteBuffer payload) {
            count(seen, payload);
            if (qos > 0) {
                connection.acknowledge(Connection.PUBACK, packetId);
            }
        }
    }
}
