// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.mirror;

import io.varve.simulation.engine.FaultClass;
import io.varve.simulation.engine.FaultPlan;
import io.varve.simulation.engine.Scheduler;
import io.varve.simulation.engine.SimRandom;
import io.varve.simulation.mirror.SourceCluster.Group;
import io.varve.simulation.mirror.SourceCluster.Place;
import io.varve.simulation.mirror.SourceCluster.Topic;
import java.util.List;
import java.util.Map;

/** What happens to the model source. Each seed has its own kinds of events, so that most seeds have no divergence that would excuse a loss. */
public final class SourceFaults {
    private static final long MILLI = 1_000_000L;
    private static final long SECOND = 1_000 * MILLI;

    private final SourceCluster source;
    private final SourceClients clients;
    private final Scheduler scheduler;
    private final SimRandom random;
    private final long endNanos;
    private final boolean hasTrueClocks;
    private boolean isFrozen;

    /** @param plan of the simulated cluster, whose faults end at the same time */
    public SourceFaults(
            SourceCluster source, SourceClients clients, Scheduler scheduler, SimRandom random, FaultPlan plan) {
        this.source = source;
        this.clients = clients;
        this.scheduler = scheduler;
        this.random = random;
        this.endNanos = plan.shape().faultsEndNanos();
        this.hasTrueClocks = !plan.classes().contains(FaultClass.WALL_JUMP)
                && !plan.classes().contains(FaultClass.CLOCK_RATE);
    }

    /** Schedules the events of the whole run. */
    public void begin() {
        sometimes(0.6, 3, "source elections", this::elect);
        sometimes(0.5, 8, "source outages", this::outage);
        sometimes(0.4, 6, "periods of lost responses", this::loseResponses);
        sometimes(0.6, 4, "source trims", this::trim);
        sometimes(0.9, 1, "source compactions", this::compact);
        sometimes(0.25, 12, "source truncations", this::truncate);
        sometimes(0.12, 20, "deleted source topics", this::recreate);
        sometimes(0.2, 10, "rewound groups", this::rewind);
        sometimes(0.3, 12, "source topics changed", this::change);
    }

    /** While the source is frozen, its logs, topics and offsets stay as they are. */
    public void setFrozen(boolean frozen) {
        isFrozen = frozen;
    }

    private void sometimes(double shareOfSeeds, long meanSeconds, String name, Runnable event) {
        if (!random.chance(shareOfSeeds)) {
            return;
        }
        long mean = meanSeconds * SECOND;
        for (long at = scheduler.now() + random.nextLong(Math.min(endNanos, 2 * mean));
                at < endNanos;
                at += MILLI + random.exponential(mean)) {
            scheduler.at(at, name, () -> {
                if (!isFrozen && !source.topics().isEmpty()) {
                    source.count(name);
                    event.run();
                }
            });
        }
    }

    private void within(long maxMillis, String name, Runnable action) {
        long at = Math.min(scheduler.now() + random.logUniform(MILLI, maxMillis * MILLI), endNanos);
        scheduler.at(Math.max(scheduler.now(), at), name, action);
    }

    private Topic anyTopic() {
        return random.pick(List.copyOf(source.topics().values()));
    }

    private void elect() {
        SourceLog log = random.pick(anyTopic().partitions());
        log.elect(random.pick(SourceCluster.BROKERS), log.offsetBefore(random.nextInt(4)));
        within(1_500, "a source leader has caught up", log::leaderCaughtUp);
    }

    private void outage() {
        List<Integer> brokers =
                random.nextBoolean() ? SourceCluster.BROKERS : List.of(random.pick(SourceCluster.BROKERS));
        brokers.forEach(broker -> source.setReachable(broker, false));
        long at = Math.min(endNanos, scheduler.now() + random.between(100, 9_000) * MILLI);
        scheduler.at(at, "a source outage ends", () -> {
            brokers.forEach(broker -> source.setReachable(broker, true));
            SourceLog output = source.log(new Place(SourceClients.OUTPUT, 0));
            if (output != null
                    && random.nextInt(3)
                            == 0) { // The log start overtakes the mirror, which may have open transactions (X12).
                output.trim(Math.min(output.highWatermark(), output.offsetBefore(random.nextInt(3))));
            }
        });
    }

    private void loseResponses() {
        source.setLossRate(0.3 * random.nextDouble());
        within(8_000, "responses arrive again", () -> source.setLossRate(0));
    }

    private void trim() {
        Topic topic = anyTopic();
        SourceLog log = random.pick(topic.partitions());
        if (!topic.isCompacted()) {
            log.trim(
                    Math.max(0, log.highWatermark() - (random.nextBoolean() ? random.nextInt(3) : random.nextInt(30))));
        }
    }

    /** X13 compares clocks, so tombstones and markers expire only in runs whose clocks are right. */
    private void compact() {
        for (Topic topic : source.topics().values()) {
            if (topic.isCompacted()) {
                long retention = hasTrueClocks
                        ? Long.parseLong(topic.configs().get("delete.retention.ms")) * MILLI
                        : Long.MAX_VALUE;
                topic.partitions()
                        .forEach(log ->
                                log.compact(log.offsetBefore(random.nextInt(4)), scheduler.now(), retention, random));
            }
        }
    }

    /** The new leader may be written to at once, so that its log is no shorter when the link next asks. */
    private void truncate() {
        Topic topic = anyTopic();
        SourceLog log = random.pick(topic.partitions());
        log.truncate(log.offsetBefore(1 + random.nextInt(5)));
        log.elect(random.pick(SourceCluster.BROKERS), Long.MAX_VALUE);
        clients.abortHanging(log);
        for (int batches = random.nextInt(10); batches > 0; batches--) {
            clients.produce(topic.name());
        }
    }

    private void recreate() {
        Topic old = anyTopic();
        source.delete(old.name());
        if (random.nextInt(4) > 0) {
            within(2_000, "a source topic is created again", () -> {
                if (!isFrozen && !source.topics().containsKey(old.name())) {
                    source.create(old.name(), old.partitions().size(), old.configs(), 0);
                    for (int batches = random.nextInt(60); batches > 0; batches--) {
                        clients.produce(old.name());
                    }
                }
            });
        }
    }

    private void rewind() {
        Group group = source.group(SourceClients.READER);
        for (Place place : List.copyOf(group.offsets.keySet())) {
            group.commit(place, Math.max(0, group.offset(place) - random.nextInt(20)));
        }
    }

    private void change() {
        Topic topic = anyTopic();
        topic.configs().put("segment.ms", Long.toString(random.between(60_000, 120_000)));
        if (random.nextBoolean() && topic.partitions().size() < 2) {
            source.addPartition(topic, 0);
        } else if (!source.topics().containsKey(SourceClients.LATE)) {
            source.create(SourceClients.LATE, 1, Map.of(), 0);
        }
    }
}
