// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator;

import com.google.common.collect.Interner;
import com.google.common.collect.Interners;
import io.varve.coordinator.CoordinatorLoops;
import io.varve.coordinator.core.CoordinatorMemory;
import io.varve.loop.Loop;
import io.varve.memory.SharedSum;
import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;
import io.varve.mqttcoordinator.device.DeviceGateway;
import io.varve.mqttcoordinator.dispatch.DataLogs;
import io.varve.mqttcoordinator.dispatch.FilterLock;
import io.varve.mqttcoordinator.dispatch.ShardFilters;
import io.varve.mqttcoordinator.link.Cores;
import io.varve.mqttcoordinator.link.LargeMessages;
import io.varve.mqttcoordinator.link.MqttLimits;
import io.varve.mqttcoordinator.link.MqttNetwork;
import io.varve.mqttcoordinator.link.MqttObserver;
import io.varve.mqttcoordinator.link.MqttStatus;
import io.varve.mqttcoordinator.link.MqttView;
import io.varve.mqttcoordinator.link.PeerProcess;
import io.varve.mqttcoordinator.relay.Relay;
import io.varve.mqttcoordinator.route.DataPartition;
import io.varve.mqttcoordinator.session.NodeQuantity;
import io.varve.proto.internal.v1.LinkMessage;
import io.varve.proto.internal.v1.LinkRequest;
import io.varve.proto.internal.v1.LinkResponse;
import io.varve.proto.internal.v1.MqttFrame;
import io.varve.proto.v1.MqttMessage;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/**
 * Runs the relays, the dispatchers and the shards of one node on its {@link MqttLoop loops}, and takes each message to the loop of its shard or data
 * partition. It checks no ACLs and no quotas. No method blocks, except {@link #close}. <i>Thread-safe.</i>
 */
public final class MqttNode implements AutoCloseable {
    public static final String STATE_TOPIC = "__mqtt_state";

    /** The node's I/O. */
    public record Ports(MqttNetwork network, DataLogs logs, MqttObserver observer) {}

    private final CoordinatorLoops<MqttLoop> parts;
    private final AtomicLong connections = new AtomicLong();

    /** M11: a node holds a large message once, however many shards send it. The buffers count messages by their identity. */
    private final Interner<MqttMessage> largeMessages = Interners.newWeakInterner();

    private volatile MqttView view = MqttView.EMPTY; // volatile: read by the threads that open connections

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
        MqttNetwork network = new MqttNetwork() {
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
        };
        var node = new MqttLoop.Node(
                new PeerProcess(nodeId, incarnation),
                loops.parallelism(),
                limits,
                pool,
                new Ports(network, ports.logs(), ports.observer()),
                new ShardFilters(nodeId, pool, new ReadWriteFilterLock()),
                Stream.generate(SharedSum::new)
                        .limit(NodeQuantity.values().length)
                        .toList());
        parts = new CoordinatorLoops<>(
                loops,
                new CoordinatorMemory(pool, StateShare.MQTT),
                (index, loop, memory) -> new MqttLoop(node, index, loop, memory, onFailure),
                part -> part.runtime);
    }

    /** Returns the runtime, which the node tells about the leadership of shards and about isolation. */
    public CoordinatorLoops<?> runtime() {
        return parts;
    }

    public DeviceGateway gateway() {
        return (connect, device) -> {
            MqttView known = view;
            int shard = known.shards().isEmpty() ? Relay.NO_SHARD : known.shardOf(connect.getClientId());
            return parts.of(shard).relay.open(shard, connections.incrementAndGet(), connect, device);
        };
    }

    /** Reports a newer metadata image, from one thread at a time. The node must report an image before the leaderships that it begins. */
    public void viewChanged(MqttView next) {
        parts.all().forEach(part -> part.runtime.execute(() -> part.viewChanged(next)));
        view = next; // A connection that is opened by this view finds it on its loop.
    }

    /** Handles a frame from another node. */
    public void receive(MqttFrame frame) {
        receive(frame, () -> {});
    }

    /** @param handled runs once, on any thread, when the loops have handled all messages */
    public void receive(MqttFrame frame, Runnable handled) {
        PeerProcess origin = new PeerProcess(frame.getNodeId(), frame.getIncarnation());
        Map<MqttLoop, List<Runnable>> byLoop = new LinkedHashMap<>();
        for (LinkMessage message :
                LargeMessages.replace(frame, largeMessages::intern).getMessagesList()) {
            if (message.hasFilters()) {
                // M7: the loops share the filters. The first to come to a change applies it, so it precedes each loop's
                // later reads.
                Once once = new Once();
                parts.all()
                        .forEach(part -> byLoop.computeIfAbsent(part, _ -> new ArrayList<>())
                                .add(() -> once.run(() -> part.receive(origin, message))));
            } else {
                MqttLoop part = receiver(message);
                byLoop.computeIfAbsent(part, _ -> new ArrayList<>()).add(() -> part.receive(origin, message));
            }
        }
        AtomicInteger unhandled = new AtomicInteger(byLoop.size() + 1);
        Runnable done = () -> {
            if (unhandled.decrementAndGet() == 0) {
                handled.run();
            }
        };
        byLoop.forEach((part, messages) -> part.runtime.execute(() -> {
            try {
                messages.forEach(Runnable::run);
            } finally {
                done.run();
            }
        }));
        done.run();
    }

    private MqttLoop receiver(LinkMessage message) {
        LinkRequest request = message.getRequest();
        if (message.hasResponse()) { // It may be for an earlier process, which had more loops.
            return parts.all()
                    .get(Cores.loopOf(message.getResponse().getId())
                            % parts.all().size());
        } else if (request.hasAppend() || request.hasRead()) { // M5: all requests for a partition meet on one loop.
            DataPartition data = DataPartition.of(
                    request.hasAppend()
                            ? request.getAppend().getPosition()
                            : request.getRead().getPosition());
            return parts.of(data.topicId().hashCode() + data.partition());
        } else if (message.hasRelay()) {
            return parts.of(message.getRelay().getShard());
        }
        return parts.of(message.hasShard() ? message.getShard().getShard() : request.getShard());
    }

    /** Sends one request to a shard, wherever it is led. The future completes on a loop; a failure is a response whose status is not OK. */
    public CompletableFuture<LinkResponse> ask(int shard, LinkRequest.Builder request) {
        MqttLoop part = parts.of(shard);
        return part.runtime.submit(reply -> part.ask(shard, request, reply::answered));
    }

    /** Completes with the gauges of the shards that this node has loaded. */
    public CompletableFuture<List<MqttStatus>> status() {
        CompletableFuture<Stream<MqttStatus>> all = CompletableFuture.completedFuture(Stream.empty());
        for (MqttLoop part : parts.all()) {
            all = all.thenCombine(
                    part.runtime.<Stream<MqttStatus>>submit(reply -> reply.answered(part.status().stream())),
                    Stream::concat);
        }
        return all.thenApply(Stream::toList);
    }

    @Override
    public void close() {
        parts.close();
    }

    /** Runs the first task that it is given. Later callers wait until that has ended. */
    private static final class Once {
        private boolean hasRun; // guarded by this

        synchronized void run(Runnable task) {
            if (!hasRun) {
                hasRun = true;
                task.run();
            }
        }
    }

    private static final class ReadWriteFilterLock implements FilterLock {
        private final ReadWriteLock lock = new ReentrantReadWriteLock();

        @Override
        public void reading(Runnable task) {
            holding(lock.readLock(), task);
        }

        @Override
        public void writing(Runnable task) {
            holding(lock.writeLock(), task);
        }

        private static void holding(Lock lock, Runnable task) {
            lock.lock();
            try {
                task.run();
            } finally {
                lock.unlock();
            }
        }
    }
}
