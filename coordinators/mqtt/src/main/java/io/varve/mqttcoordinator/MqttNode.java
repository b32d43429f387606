// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator;

import com.google.common.collect.Interner;
import com.google.common.collect.Interners;
import io.varve.coordinator.Coordinator;
import io.varve.coordinator.CoordinatorTopic;
import io.varve.coordinator.core.Done;
import io.varve.coordinator.core.Entry;
import io.varve.coordinator.core.Reply;
import io.varve.coordinator.core.Step;
import io.varve.loop.Loop;
import io.varve.memory.StateMemory;
import io.varve.mqttcoordinator.device.DeviceGateway;
import io.varve.mqttcoordinator.dispatch.DataLogs;
import io.varve.mqttcoordinator.dispatch.Dispatcher;
import io.varve.mqttcoordinator.link.Cores;
import io.varve.mqttcoordinator.link.LargeMessages;
import io.varve.mqttcoordinator.link.MqttLimits;
import io.varve.mqttcoordinator.link.MqttMemory;
import io.varve.mqttcoordinator.link.MqttNetwork;
import io.varve.mqttcoordinator.link.MqttObserver;
import io.varve.mqttcoordinator.link.MqttStatus;
import io.varve.mqttcoordinator.link.MqttView;
import io.varve.mqttcoordinator.link.PeerProcess;
import io.varve.mqttcoordinator.link.Peers;
import io.varve.mqttcoordinator.link.Responder;
import io.varve.mqttcoordinator.relay.Relay;
import io.varve.mqttcoordinator.session.PayloadCache;
import io.varve.mqttcoordinator.session.Shard;
import io.varve.mqttcoordinator.session.ShardHost;
import io.varve.proto.internal.v1.LinkMessage;
import io.varve.proto.internal.v1.LinkRequest;
import io.varve.proto.internal.v1.LinkResponse;
import io.varve.proto.internal.v1.MqttFrame;
import io.varve.proto.internal.v1.RelayBatch;
import io.varve.proto.internal.v1.ShardBatch;
import io.varve.proto.v1.MqttMessage;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/**
 * Runs the relay, the dispatcher and the shards of one node on one loop. It checks no ACLs and no quotas. No method blocks, except {@link #close}.
 * <i>Thread-safe.</i>
 */
public final class MqttNode implements AutoCloseable {
    public static final String STATE_TOPIC = "__mqtt_state";

    private static final long TICK_NANOS = 100_000_000;

    /** The node's I/O. */
    public record Ports(MqttNetwork network, DataLogs logs, MqttObserver observer) {}

    private final Map<Integer, Shard> shards = new TreeMap<>();
    private final Coordinator<Shard> runtime;
    private final Cores cores;
    private final Relay relay;
    private final Dispatcher dispatcher;
    private final PayloadCache payloads;

    /** M11: a node holds a large message once, however many shards send it. The buffers count messages by their identity. */
    private final Interner<MqttMessage> largeMessages = Interners.newWeakInterner();

    private boolean ticking;

    /**
     * @param incarnation a random number that identifies this process
     * @param pool is charged the heap of the sessions and of the retained messages
     * @param onFailure receives unexpected exceptions, with a description of the failed activity
     */
    public MqttNode(
            int nodeId,
            long incarnation,
            MqttLimits limits,
            StateMemory pool,
            Ports ports,
            Loop.Factory loops,
            BiConsumer<String, Throwable> onFailure) {
        MqttMemory memory = new MqttMemory(pool, limits);
        payloads = new PayloadCache(memory);
        Host host = new Host(ports.logs());
        // The shard count is that of the topic, which MqttView has. The runtime does not use this one.
        runtime = new Coordinator<>(
                new CoordinatorTopic(STATE_TOPIC, 1, "mqtt"),
                (shard, timers) -> new Shard(shard, host),
                memory.shards(),
                (name, endOfTurn, unused) -> loops.open(name, endOfTurn, cause -> {
                    onFailure.accept("an event of the MQTT loop", cause);
                    List.copyOf(shards.values()).forEach(shard -> reload(shard, String.valueOf(cause)));
                }),
                this::endTurn,
                isolation -> {},
                onFailure);
        Peers peers = new Peers(nodeId, incarnation, new MqttNetwork() {
            @Override
            public void send(int to, MqttFrame frame) {
                if (to == nodeId) {
                    receive(frame);
                } else {
                    ports.network().send(to, frame);
                }
            }

            @Override
            public boolean isCongested(int to) {
                return ports.network().isCongested(to);
            }
        });
        cores = new Cores(runtime.loop(), peers, limits, memory, ports.observer());
        relay = new Relay(cores);
        dispatcher = new Dispatcher(cores, ports.logs());
    }

    /** Returns the runtime, which the node tells about the leadership of shards and about isolation. */
    public Coordinator<?> runtime() {
        return runtime;
    }

    public DeviceGateway gateway() {
        return relay;
    }

    /** Reports a newer metadata image. The node must report an image before the leaderships that it begins. */
    public void viewChanged(MqttView view) {
        runtime.execute(() -> {
            MqttView before = cores.view();
            cores.setView(view);
            dispatcher.viewChanged(before);
            shards.values().forEach(Shard::viewChanged);
            if (!ticking && !view.shards().isEmpty()) { // A cluster without MQTT pays for no timer.
                ticking = true;
                tick();
            }
        });
    }

    /** Handles a frame from another node. */
    public void receive(MqttFrame frame) {
        PeerProcess origin = new PeerProcess(frame.getNodeId(), frame.getIncarnation());
        MqttFrame shared = LargeMessages.replace(frame, largeMessages::intern);
        runtime.execute(() -> shared.getMessagesList().forEach(message -> receive(origin, message)));
    }

    /** Sends one request to a shard, wherever it is led. The future completes on the loop; a failure is a response whose status is not OK. */
    public CompletableFuture<LinkResponse> ask(int shard, LinkRequest.Builder request) {
        return runtime.submit(reply -> {
            if (ticking) {
                cores.calls().call(view -> view.leader(shard), request.setShard(shard), reply::answered);
            } else {
                reply.answered(LinkResponse.newBuilder()
                        .setWhy("the topic " + STATE_TOPIC + " does not exist yet")
                        .build());
            }
        });
    }

    /** Completes with the gauges of the shards that this node has loaded. */
    public CompletableFuture<List<MqttStatus>> status() {
        return runtime.submit(reply ->
                reply.answered(shards.values().stream().map(Shard::status).toList()));
    }

    @Override
    public void close() {
        runtime.close();
    }

    private void receive(PeerProcess origin, LinkMessage message) {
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
        cores.peers().flush();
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
        public Collection<Shard> shards() {
            return shards.values();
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
