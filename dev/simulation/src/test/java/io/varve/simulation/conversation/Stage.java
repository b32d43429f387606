// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.conversation;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.replication.AckLevel;
import io.varve.replication.TestBatches;
import io.varve.replication.protocol.InSyncAnswer;
import io.varve.replication.protocol.InSyncProposal;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Three nodes with one replica each, the streams between them, and the controller. Nothing is left to chance: everything that is under way waits in one
 * queue, and what was asked for first happens first. A message takes one step, a disk two.
 */
final class Stage {
    private static final long MILLI = 1_000_000;
    private static final long TICK_MILLIS = 100;
    private static final int MANY_STEPS = 100_000;

    private final Controller controller =
            new Controller(result -> assertThat(result.rejection()).isEmpty());
    private final TreeMap<Integer, StageNode> nodes = new TreeMap<>();
    private final ArrayDeque<Runnable> queue = new ArrayDeque<>();
    private final List<String> lines = new ArrayList<>();
    private final TreeMap<String, Long> links = new TreeMap<>(); // from and to, by the number of the connection
    private final TreeSet<Integer> deaf = new TreeSet<>(); // hear nothing of the controller
    private long connections;
    private long now = MILLI;
    private String told = "";

    /** @param tailBatches how many of the newest batches each node keeps in memory */
    Stage(int tailBatches) {
        controller.activate();
        for (int id = 1; id <= 3; id++) {
            nodes.put(id, new StageNode(id, this, tailBatches));
        }
    }

    /** All three are up, connected and in sync; node 1 leads. */
    Stage begin() {
        for (int id : nodes.keySet()) {
            node(id).start(controller.register(id));
            controller.unfence(id);
        }
        controller.create(List.of(1, 2, 3), Map.of());
        for (int from : nodes.keySet()) {
            for (int to : nodes.keySet()) {
                if (from < to) {
                    connect(from, to);
                }
            }
        }
        publish();
        settle();
        return this;
    }

    // ---- what the script does; produce, fence, listen, reconnect and restart return when nothing is in flight

    /** What happens next, for the reader. */
    void say(String comment) {
        if (!lines.isEmpty()) {
            lines.add("");
        }
        comment.lines().forEach(line -> lines.add("# " + line));
    }

    /** Somebody sends a batch to the node. */
    void produce(int node, int records, AckLevel acks) {
        heard(
                "client -> " + node,
                "",
                "Append   " + records + (records == 1 ? " record" : " records") + ", acks="
                        + acks.name().toLowerCase(Locale.ROOT));
        node(node).process().append(TestBatches.of(records), acks);
        settle();
    }

    /** Both directions. */
    void connect(int one, int other) {
        connectOneWay(one, other);
        connectOneWay(other, one);
    }

    private void connectOneWay(int from, int to) {
        links.put(key(from, to), ++connections);
        StageNode.Process process = node(from).process();
        process.turn(() -> process.replica.linkUp(to, now));
    }

    void disconnect(int one, int other) {
        disconnectOneWay(one, other);
        disconnectOneWay(other, one);
    }

    private void disconnectOneWay(int from, int to) {
        if (links.remove(key(from, to)) != null && node(from).isAlive()) {
            StageNode.Process process = node(from).process();
            process.turn(() -> process.replica.linkDown(to, now));
        }
    }

    /** The node is cut off from the others and from the controller, and goes on. */
    void isolate(int id) {
        deaf.add(id);
        nodes.keySet().forEach(other -> disconnect(id, other));
    }

    /** The controller has given the node up. */
    void fence(int id) {
        controller.fence(id);
        publish();
        settle();
    }

    /** An isolated node hears the controller again, and is unfenced. */
    void listen(int id) {
        deaf.remove(id);
        controller.unfence(id);
        publish();
        settle();
    }

    /** The node reaches all that are up. */
    void reconnect(int id) {
        for (StageNode other : nodes.values()) {
            if (other.id != id && other.isAlive() && link(id, other.id) == 0) {
                connect(id, other.id);
            }
        }
        settle();
    }

    /** The power of the nodes is lost, at once. */
    void losePower(int... ids) {
        for (int id : ids) {
            node(id).die();
        }
        for (int id : ids) {
            nodes.keySet().forEach(other -> disconnect(id, other));
        }
    }

    /** The node comes back: it recovers its log, registers, and is unfenced when it has caught up with the metadata. */
    void restart(int id) {
        long brokerEpoch = controller.register(id);
        heard(id + " -> controller", "", "registered under be " + brokerEpoch);
        publish();
        node(id).start(brokerEpoch);
        later(node(id).process()::learn);
        settle();
        controller.unfence(id);
        publish();
        reconnect(id);
    }

    // ---- time

    /** Everything that is under way happens. */
    void settle() {
        for (int steps = 0; !queue.isEmpty(); steps++) {
            if (steps > MANY_STEPS) {
                throw new IllegalStateException("they never stop talking:\n" + String.join("\n", lines));
            }
            queue.remove().run();
        }
    }

    /** Time passes, with the ticks and the signs of life that come in it. */
    void pass(long millis) {
        for (long each = 0; each < millis; each += TICK_MILLIS) {
            now += TICK_MILLIS * MILLI;
            for (StageNode node : nodes.values()) {
                if (node.isAlive()) {
                    StageNode.Process process = node.process();
                    process.turn(() -> {
                        nodes.keySet().stream()
                                .filter(peer -> links.containsKey(key(node.id, peer)))
                                .forEach(peer -> process.replica.linkHeard(peer, now));
                        process.replica.tick(now);
                    });
                }
            }
            settle();
        }
    }

    // ---- for nodes

    long now() {
        return now;
    }

    Controller controller() {
        return controller;
    }

    StageNode node(int id) {
        return Objects.requireNonNull(nodes.get(id));
    }

    /** Whether it hears nothing of the controller. */
    boolean isDeaf(int id) {
        return deaf.contains(id);
    }

    void later(Runnable event) {
        queue.add(event);
    }

    void heard(String who, String stream, String what) {
        lines.add(LineText.line(who, stream, what));
    }

    private static String key(int from, int to) {
        return from + " " + to;
    }

    /** The number of the connection, 0 if there is none. */
    long link(int from, int to) {
        return links.getOrDefault(key(from, to), 0L);
    }

    boolean isUp(int from, int to, long link) {
        return link != 0 && link(from, to) == link;
    }

    void propose(StageNode.Process leader, int id, InSyncProposal proposal) {
        if (!leader.isRunning() || deaf.contains(id)) {
            return;
        }
        heard(id + " -> controller", "", LineText.of(proposal));
        InSyncAnswer answer = controller.alter(id, proposal);
        publish();
        later(() -> leader.turn(() -> leader.replica.onProposalAnswered(answer, now)));
    }

    /** The metadata changed: those who hear the controller learn it. */
    private void publish() {
        String text = LineText.of(controller.partition());
        if (!text.equals(told)) {
            told = text;
            heard("controller", "", text);
        }
        for (StageNode node : nodes.values()) {
            if (node.isAlive() && !deaf.contains(node.id)) {
                later(node.process()::learn);
            }
        }
    }

    // ---- at the end

    List<String> lines() {
        return lines;
    }
}
