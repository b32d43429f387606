// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator;

import io.varve.coordinator.Coordinator;
import io.varve.coordinator.CoordinatorTopic;
import io.varve.coordinator.core.CoordinatorMemory;
import io.varve.coordinator.core.Done;
import io.varve.coordinator.core.Entry;
import io.varve.coordinator.core.Reply;
import io.varve.coordinator.core.Step;
import io.varve.loop.Loop;
import io.varve.memory.SharedSum;
import io.varve.memory.StateMemory;
import io.varve.mqttcoordinator.dispatch.DataLogs;
import io.varve.mqttcoordinator.dispatch.Dispatcher;
import io.varve.mqttcoordinator.dispatch.ShardFilters;
import io.varve.mqttcoordinator.link.Cores;
import io.varve.mqttcoordinator.link.MqttLimits;
import io.varve.mqttcoordinator.link.MqttMemory;
import io.varve.mqttcoordinator.link.MqttStatus;
import io.varve.mqttcoordinator.link.MqttView;
import io.varve.mqttcoordinator.link.PeerProcess;
import io.varve.mqttcoordinator.link.Peers;
import io.varve.mqttcoordinator.link.Responder;
import io.varve.mqttcoordinator.relay.Relay;
import io.varve.mqttcoordinator.session.NodeQuantity;
import io.varve.mqttcoordinator.session.PayloadCache;
import io.varve.mqttcoordinator.session.Shard;
import io.varve.mqttcoordinator.session.ShardHost;
import io.varve.proto.internal.v1.LinkMessage;
import io.varve.proto.internal.v1.LinkRequest;
import io.varve.proto.internal.v1.LinkResponse;
import io.varve.proto.internal.v1.RelayBatch;
import io.varve.proto.internal.v1.ShardBatch;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * The shards of one loop with their relay, and the dispatcher of that loop's data partitions. <i>Confined to the loop</i>, except for its
 * runtime and {@link Relay#open}.
 */
final class MqttLoop {
    private static final long TICK_NANOS = 100_000_000;
    private static final NodeQuantity[] QUANTITIES = NodeQuantity.values();

    /**
     * What all loops of a node have in common.
     *
     * @param ports its network also carries the frames for this node
     * @param sums has an entry for each {@link NodeQuantity}, by its ordinal
     */
    record Node(
            PeerProcess self,
            int loops,
            MqttLimits limits,
            StateMemory pool,
            MqttNode.Ports ports,
            ShardFilters filters,
            List<SharedSum> sums) {}

    final Coordinator<Shard> runtime;
    final Relay relay;
    private final Map<Integer, Shard> shards = new TreeMap<>();
    private final Cores cores;
    private final Dispatcher dispatcher;
    private final PayloadCache payloads;
    private final List<SharedSum> sums;
    private boolean ticking;

    MqttLoop(
            Node node,
            int index,
            Loop.Factory loops,
            CoordinatorMemory state,
            BiConsumer<String, Throwable> onFailure) {
        MqttNode.Ports ports = node.ports();
        MqttMemory memory = new MqttMemory(node.pool(), node.limits(), state, node.loops());
        sums = node.sums().stream().map(SharedSum::newPart).toList();
        payloads = new PayloadCache(memory);
        Host host = new Host(ports.logs());
        // The shard count is that of the topic, which MqttView has. The runtime does not use this one.
        runtime = new Coordinator<>(
                new CoordinatorTopic(MqttNode.STATE_TOPIC, 1, "mqtt"),
                (shard, timers) -> new Shard(shard, host),
                state,
                (name, endOfTurn, unused) -> loops.open(name, endOfTurn, cause -> {
                    onFailure.accept("an event of an MQTT loop", cause);
                    List.copyOf(shards.values()).forEach(shard -> reload(shard, String.valueOf(cause)));
                }),
                this::endTurn,
                isolation -> {},
                onFailure);
        Peers peers = new Peers(node.self().nodeId(), node.self().incarnation(), ports.network());
        cores = new Cores(runtime.loop(), index, peers, node.limits(), memory, ports.observer());
        relay = new Relay(cores);
        dispatcher = new Dispatcher(cores, ports.logs(), node.filters());
    }

    void viewChanged(MqttView view) {
        MqttView before = cores.view();
        cores.setView(view);
        dispatcher.viewChanged(before);
        shards.values().forEach(Shard::viewChanged);
        if (!ticking && !view.shards().isEmpty()) { // A cluster without MQTT pays for no timer.
            ticking = true;
            tick();
        }
    }

    void ask(int shard, LinkRequest.Builder request, Consumer<LinkResponse> answer) {
        if (ticking) {
            cores.calls().call(view -> view.leader(shard), request.setShard(shard), answer);
        } else {
            answer.accept(LinkResponse.newBuilder()
                    .setWhy("the topic " + MqttNode.STATE_TOPIC + " does not exist yet")
                    .build());
        }
    }

    List<MqttStatus> status() {
        return shards.values().stream().map(Shard::status).toList();
    }

    void receive(PeerProcess origin, LinkMessage message) {
        switch (message.getBodyCase()) {
            case RELAY -> {
                RelayBatch batch = message.getRelay();
                Shard shard = shards.get(batch.getShard());
                if (shard == null || !shard.receive(origin, batch)) {
                    ShardBatch.Builder reset = ShardBatch.newBuilder()
                            .setShard(batch.getShard())
                            .setIncarnation(origin.incarnation())
                            .setChannel(batch.getChannel())
                            .setReset(true);
                    cores.peers().send(origin.nodeId(), LinkMessage.newBuilder().setShard(reset));
                }
            }
            case SHARD -> relay.receive(message.getShard());
            case REQUEST ->
                handle(
                        message.getRequest(),
                        new Responder(
                                cores.peers(), origin, message.getRequest().getId()));
            case RESPONSE -> cores.calls().answered(message.getResponse());
            case FILTERS -> dispatcher.changeFilters(origin, message.getFilters());
            case BODY_NOT_SET -> {}
        }
    }

    private void handle(LinkRequest request, Responder responder) {
        Shard shard = shards.get(request.getShard());
        if (request.hasAppend()) {
            dispatcher.append(request.getShard(), request.getAppend(), responder);
        } else if (request.hasRead()) {
            dispatcher.read(request.getShard(), request.getRead(), responder);
        } else if (shard != null) {
            shard.handle(request, responder);
        } else {
            responder.retry("the shard is not loaded on this node");
        }
    }

    /** Drops a state that can no longer be trusted. The connections stay, and attach themselves to the reloaded shard (M12). */
    private void reload(Shard shard, String why) {
        shard.end();
        runtime.reload(shard.number(), why);
    }

    private void tick() {
        runtime.loop().schedule(TICK_NANOS, this::tick);
        cores.calls().tick();
        relay.tick();
        dispatcher.tick();
        payloads.trim();
        shards.values().forEach(Shard::tick);
    }

    private void endTurn() {
        cores.memory().refresh();
        List.copyOf(shards.values()).forEach(Shard::endTurn);
        relay.endTurn();
        for (NodeQuantity quantity : QUANTITIES) {
            nodeSum(quantity);
        }
        cores.peers().flush();
    }

    /** Reports this loop's part to the other loops, and returns the sum of all. */
    private long nodeSum(NodeQuantity quantity) {
        long own = 0;
        for (Shard shard : shards.values()) {
            own += quantity.of(shard);
        }
        return sums.get(quantity.ordinal()).set(own);
    }

    private final class Host implements ShardHost {
        private final DataLogs logs;

        Host(DataLogs logs) {
            this.logs = logs;
        }

        @Override
        public Cores cores() {
            return cores;
        }

        @Override
        public DataLogs logs() {
            return logs;
        }

        @Override
        public PayloadCache payloads() {
            return payloads;
        }

        @Override
        public long nodeSum(NodeQuantity quantity) {
            return MqttLoop.this.nodeSum(quantity);
        }

        @Override
        public int begun(Shard shard) {
            shards.put(shard.number(), shard);
            return runtime.epoch(shard.number());
        }

        @Override
        public void ended(Shard shard) {
            shards.remove(shard.number(), shard);
        }

        @Override
        public void write(Shard shard, List<Entry> entries, Runnable committed) {
            if (shards.get(shard.number()) != shard) {
                return;
            }
            Reply<Done> reply = Reply.of(done -> committed.run(), error -> {
                if (shards.get(shard.number()) == shard) { // Nothing may be written behind a failed write (M6).
                    reload(shard, error.getMessage());
                }
            });
            runtime.writeNow(
                    shard.number(), machine -> new Step<>(entries, Done.DONE, false, true, Step.Ending.NONE), reply);
        }
    }
}
