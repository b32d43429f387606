// SPDX-License-Identifier: Apache-2.0
package io.varve.benchmarks;

import io.varve.metadata.ApplyReply;
import io.varve.metadata.BrokerHeartbeat;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.controller.BrokerPort;
import io.varve.metadata.controller.CommandPort;
import io.varve.metadata.controller.ControllerCore;
import io.varve.metadata.controller.ControllerSettings;
import io.varve.metadata.controller.DialResult;
import io.varve.metadata.image.ReplicaId;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/** A controller that takes over while one node is dead. Time is made up; what is printed is work. Confined to one thread. */
final class ControllerAtScale implements CommandPort, BrokerPort {

    private static final int DEAD = 7;
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    private final MetadataCluster cluster;
    private final int nodes;
    private final ControllerCore core;
    private final Queue<Runnable> log = new ArrayDeque<>();
    private final Queue<BrokerRef> dials = new ArrayDeque<>();
    private long now;

    ControllerAtScale(MetadataCluster cluster, int nodes) {
        this.cluster = cluster;
        this.nodes = nodes;
        this.core = new ControllerCore(1, new UUID(4, 4), this, this, cluster::image, ControllerSettings.DEFAULT);
    }

    @Override
    public void submit(MetadataCommand command, Completion completion) {
        log.add(() -> {
            var result = cluster.apply(command);
            completion.applied(new ApplyReply(cluster.image().index(), 1, result));
        });
    }

    @Override
    public void dial(BrokerRef broker) {
        dials.add(broker);
    }

    @Override
    public void askReplica(BrokerRef broker, ReplicaId replica) {
        throw new IllegalStateException("nothing is lost here, but " + replica + " is asked for");
    }

    void run() {
        MetadataAtScale.time("controller takes over, until its first decision", () -> {
            core.onLeaderReady(1, now);
            apply();
            core.tick(now);
            // All nodes are dialled, for nobody knows whose heartbeats broke off before; one host refuses.
            while (log.isEmpty()) {
                var broker = dials.remove();
                core.onDialed(broker, broker.nodeId() == DEAD ? DialResult.REFUSED : DialResult.ANSWERED, now);
            }
            return log.size();
        });
        MetadataAtScale.time("and until the last election of what the dead node led", () -> {
            apply();
            return cluster.image();
        });
        dials.clear();
        for (int i = 0; i < 3; i++) {
            MetadataAtScale.time("heartbeats of all nodes", this::heartbeats);
            now += SECOND;
            MetadataAtScale.time("tick that looks for leaders in the wrong place", this::tick);
            now += SECOND / 4;
            MetadataAtScale.time("tick that does not", this::tick);
        }
    }

    private int heartbeats() {
        for (int node = 1; node <= nodes; node++) {
            if (node != DEAD) {
                core.onHeartbeat(
                        new BrokerHeartbeat(cluster.ref(node), cluster.image().index(), false, false), now);
            }
        }
        return nodes;
    }

    private long tick() {
        core.tick(now);
        apply();
        return core.activeTerm();
    }

    private void apply() {
        while (!log.isEmpty()) {
            log.remove().run();
        }
    }
}
