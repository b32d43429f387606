// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.BrokerImage.Duty;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.PartitionImage.Move;
import io.varve.metadata.image.TopicImage;
import io.varve.simulation.client.OperatorView;
import io.varve.simulation.client.SimOperator;
import io.varve.simulation.engine.Fault;
import io.varve.simulation.engine.SimRandom;
import io.varve.storage.LogId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/** An administrator who moves replicas, tells nodes to do less, and takes them out for good (P43). */
final class MoveTraffic {
    private static final long MILLI = 1_000_000L;
    private static final long LOOK_NANOS = 500 * MILLI;
    private static final int LOOKS = 12; // for a node that is to be forgotten
    private static final int MOST_REPLICAS = 4;
    /** In a second; more than producers write, so that every move ends. */
    private static final long SLOWEST_BYTES = 20_000;

    private final World world;
    private final OperatorView view;
    private final SimOperator operator;
    private final Predicate<TopicImage> mayChangeMinimum;
    private final SimRandom random;
    private final Set<Integer> leaving = new TreeSet<>();

    /** @param mayChangeMinimum asked before a partition gets more replicas, or fewer */
    MoveTraffic(World world, OperatorView view, SimOperator operator, Predicate<TopicImage> mayChangeMinimum) {
        this.world = world;
        this.view = view;
        this.operator = operator;
        this.mayChangeMinimum = mayChangeMinimum;
        this.random = world.random().stream("moves");
    }

    void begin(Fault fault) {

        switch (fault.what()) {
            case MOVE -> move((int) fault.amount());
            case DUTY -> operator.setDuty(fault.node(), Duty.FOLLOW);
            default -> {
                operator.setDuty(fault.node(), Duty.LEAVE);
                leaving.add(fault.node());
                empty(fault.node());
            }
        }
    }

    void end(Fault fault) {
        if (leaving.contains(fault.node())) {
            forget(fault.node(), LOOKS);
        } else {
            operator.setDuty(fault.node(), Duty.ALL);
        }
    }

    private boolean isOver() {
        return world.scheduler().now() >= world.plan().shape().faultsEndNanos();
    }

    // ---- moves

    /** Some partitions; and soon again, before everybody has heard of it, or when it is done. */
    private void move(int again) {
        if (isOver()) {
            return;
        }
        MetadataImage image = view.committed();
        for (TopicImage topic : image.topics().all()) {
            for (PartitionImage p : topic.partitions()) {
                if (random.nextInt(3) == 0) {
                    move(topic, p, new ArrayList<>(image.brokers().keySet()));
                }
            }
        }
        if (again > 0) {
            world.scheduler().after(random.logUniform(5 * MILLI, 3_000 * MILLI), "move on", () -> move(again - 1));
        }
    }

    private void move(TopicImage topic, PartitionImage p, List<Integer> nodes) {
        LogId id = new LogId(topic.id(), p.partition());
        Optional<Move> now = p.move();
        if (now.isPresent() && random.nextInt(4) == 0) {
            if (now.get().from().size() == now.get().to().size() || mayChangeMinimum.test(topic)) {
                operator.giveUpMove(id);
            }
            return;
        }
        int count = p.wantedReplicas().size();
        int other = 1 + random.nextInt(MOST_REPLICAS);
        if (random.nextInt(6) == 0 && other != count && mayChangeMinimum.test(topic)) {
            count = other;
        }
        random.shuffle(nodes);
        operator.move(id, List.copyOf(nodes.subList(0, Math.min(count, nodes.size()))), limit());
    }

    /** The simulator does not compact the log of queue state, which grows to about 1 MB. */
    private long limit() {
        long slowest = world.plan().shape().queues() ? 10 * SLOWEST_BYTES : SLOWEST_BYTES;
        return random.nextInt(3) == 0 ? random.logUniform(slowest, 50 * slowest) : 0;
    }

    // ---- nodes that leave

    /** Everything that it holds goes to others, as long as it is to leave. */
    private void empty(int node) {
        if (!leaving.contains(node) || isOver()) {
            return;
        }
        MetadataImage image = view.committed();
        for (TopicImage topic : image.topics().all()) {
            for (PartitionImage p : topic.partitions()) {
                List<Integer> to = new ArrayList<>(p.wantedReplicas());
                List<Integer> others = image.brokers().keySet().stream()
                        .filter(other -> !to.contains(other) && !leaving.contains(other))
                        .toList();
                if (to.contains(node) && !others.isEmpty()) {
                    to.set(to.indexOf(node), random.pick(others));
                    operator.move(new LogId(topic.id(), p.partition()), to, limit());
                }
            }
        }
        world.scheduler().after(4 * LOOK_NANOS, "empty a node", () -> empty(node));
    }

    /** The node is being stopped; the controllers forget it if it is empty. Should it come back, it does everything again. */
    private void forget(int node, int looks) {
        Optional<BrokerImage> broker = view.committed().broker(node);
        if (broker.isEmpty() || looks == 0) {
            leaving.remove(node);
            operator.setDuty(node, Duty.ALL);
            return;
        }
        if (broker.get().fenced()) {
            operator.unregister(new BrokerRef(node, broker.get().epoch()));
        }
        world.scheduler().after(LOOK_NANOS, "forget a node", () -> forget(node, looks - 1));
    }
}
