// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.peer;

import com.google.protobuf.Message;
import io.varve.broker.error.BrokerException;
import io.varve.coordinator.CoordinatorTopic;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.progress.ProgressView;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import io.varve.storage.LogId;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Takes a call to the leader of a partition or of a coordinator's shard: here, or forwarded once. It checks no ACLs.
 *
 * <p>A leader that has lost its power or its network does not close its connections, so a forwarded call also ends as soon as the metadata
 * names another leader. The limits on the calls in flight bound what the router holds. <i>Thread-safe</i>; no method blocks.
 */
public final class LeaderRouter {
    /** What a call does at the leader, which decides the outcome of a call that was sent and not answered. */
    public enum Effect {
        QUERY,
        CHANGE;

        public Outcome ifLost() {
            return this == QUERY ? Outcome.OUTCOME_NOT_APPLIED : Outcome.OUTCOME_INDETERMINATE;
        }
    }

    private record Watch(Predicate<MetadataImage> holds, Runnable onChange) {}

    private record Routed<I>(I item, Route route) {}

    private final PeerCalls peers;
    private final Supplier<MetadataImage> image;
    private final Set<Watch> watches = ConcurrentHashMap.newKeySet();
    private final Route here = new Route(0, List.of(), false);
    private volatile ProgressView progress = ProgressView.HEALTHY; // volatile: set by the progress monitor

    /** @param image returns the newest metadata of this node */
    public LeaderRouter(PeerCalls peers, Supplier<MetadataImage> image) {
        this.peers = peers;
        this.image = image;
    }

    /** Returns the calls to nodes whatever they lead. */
    public PeerCalls peers() {
        return peers;
    }

    public MetadataImage image() {
        return image.get();
    }

    /** @param mayForward false if the client wants an error instead of an answer from another node */
    public Route toPartition(String topic, int partition, boolean mayForward) {
        return mayForward ? route(image.get().topic(topic), partition, false) : here;
    }

    public Route toPartition(UUID topicId, int partition) {
        return route(image.get().topic(topicId), partition, false);
    }

    public Route toShard(CoordinatorTopic topic, int shard) {
        return route(image.get().topic(topic.name()), shard, true);
    }

    public Route toCoordinator(CoordinatorTopic topic, String key) {
        return toShard(topic, topic.shardOf(key));
    }

    /** Returns one route for each node that leads a shard, by node id. If a shard has no leader, the first is to node 0. */
    public Set<Route> toCoordinators(CoordinatorTopic topic) {
        return byLeader(IntStream.range(0, topic.shards()).boxed().toList(), shard -> toShard(topic, shard))
                .keySet();
    }

    /** Runs {@code local} if this node is the active controller, and otherwise forwards a request that can be repeated. It fails if another takes over. */
    public <Q extends Message, R extends Message> CompletableFuture<R> callController(
            Q request, Class<R> responseType, Duration timeout, Function<Q, CompletableFuture<R>> local) {
        int controller = image.get().controller().nodeId();
        if (controller == peers.self()) {
            return local.apply(request);
        }
        CompletableFuture<R> call = peers.forward(controller, request, responseType, timeout, Effect.CHANGE.ifLost());
        during(
                call,
                now -> now.controller().nodeId() == controller,
                () -> call.completeExceptionally(new BrokerException(ErrorReasons.error(
                        ErrorReason.ERROR_REASON_NOT_CONTROLLER,
                        "node " + controller + " was replaced as the active controller before it answered",
                        "try again",
                        Effect.CHANGE.ifLost(),
                        Map.of()))));
        return call;
    }

    private Route route(Optional<TopicImage> topic, int partition, boolean isShard) {
        return topic.flatMap(found -> found.partition(partition)
                        .map(known -> new Route(known.leader(), List.of(new LogId(found.id(), partition)), isShard)))
                .orElse(here);
    }

    /** Splits items among their leaders, in the order of the node ids. */
    public <I> Map<Route, List<I>> byLeader(List<I> items, Function<I, Route> routes) {
        Map<Route, List<I>> parts = new LinkedHashMap<>();
        resolve(items, routes).stream()
                .collect(Collectors.groupingBy(one -> one.route().node, TreeMap::new, Collectors.toList()))
                .forEach((node, part) -> parts.put(merge(part), items(part)));
        return parts;
    }

    /** Calls each leader once with its items, as {@link Scatter#gather} does. */
    public <I, R> CompletableFuture<List<R>> scatter(
            List<I> items,
            Function<I, Route> routes,
            BiFunction<Route, List<I>, CompletableFuture<List<R>>> call,
            BiFunction<I, Error, R> failed) {
        return Scatter.gather(
                resolve(items, routes),
                one -> one.route().node,
                (node, part) -> call.apply(merge(part), items(part)),
                (one, error) -> failed.apply(one.item(), error));
    }

    private static <I> List<Routed<I>> resolve(List<I> items, Function<I, Route> routes) {
        return items.stream()
                .map(item -> new Routed<>(item, routes.apply(item)))
                .toList();
    }

    private static <I> List<I> items(List<Routed<I>> part) {
        return part.stream().map(Routed::item).toList();
    }

    private <I> Route merge(List<Routed<I>> part) {
        Route first = part.get(0).route();
        return new Route(
                first.node,
                part.stream().flatMap(one -> one.route().partitions.stream()).toList(),
                first.isShard);
    }

    /** Runs an action once, on any thread, if a condition ceases to hold before the call completes. Neither may block. */
    public void during(CompletableFuture<?> call, Predicate<MetadataImage> holds, Runnable onChange) {
        Watch watch = new Watch(holds, onChange);
        watches.add(watch);
        var unused = call.whenComplete((result, failure) -> watches.remove(watch));
        check(watch);
    }

    /** The node calls this for every new image. */
    public void imageChanged() {
        watches.forEach(this::check);
    }

    /** The node calls this when its contact with the cluster changes. */
    public void progressChanged(ProgressView view) {
        progress = view;
        watches.forEach(this::check);
    }

    public ProgressView progress() {
        return progress;
    }

    private boolean reachesPeers() {
        return progress.contact() != ProgressView.Contact.NO_PEER;
    }

    private void check(Watch watch) {
        if (!watch.holds().test(image.get()) && watches.remove(watch)) {
            watch.onChange().run();
        }
    }

    /** The way to the node that led some partitions when they were looked up. <i>Immutable.</i> */
    public final class Route {
        private final int node;
        private final List<LogId> partitions;
        private final boolean isShard;

        private Route(int node, List<LogId> partitions, boolean isShard) {
            this.node = node;
            this.partitions = partitions;
            this.isShard = isShard;
        }

        /** Returns the leader's id, or 0 if none is known. */
        public int node() {
            return node;
        }

        /** A call without a known leader is local too, so that this node words the refusal. */
        public boolean isLocal() {
            return node == 0 || node == peers.self();
        }

        /** Runs {@code local} if the route {@link #isLocal}, and otherwise forwards the request. */
        public <Q extends Message, R extends Message> CompletableFuture<R> call(
                Q request,
                Class<R> responseType,
                Duration timeout,
                Effect effect,
                Function<Q, CompletableFuture<R>> local) {
            return isLocal() ? local.apply(request) : forward(request, responseType, timeout, effect);
        }

        /** Sends a request over a route that is not local. The future completes on any thread, and fails with a {@link BrokerException}. */
        public <R extends Message> CompletableFuture<R> forward(
                Message request, Class<R> responseType, Duration timeout, Effect effect) {
            if (!reachesPeers()) {
                return CompletableFuture.failedFuture(cutOff(Outcome.OUTCOME_NOT_APPLIED));
            }
            return whileLeading(peers.forward(node, request, responseType, timeout, effect.ifLost()), effect);
        }

        /**
         * Returns the call, and fails it with a retriable error as soon as the node has lost all partitions of this route. A change waits as long as
         * the node is neither fenced nor slow. Every call fails when this node reaches no peer (P69).
         */
        public <R> CompletableFuture<R> whileLeading(CompletableFuture<R> call, Effect effect) {
            during(
                    call,
                    now -> reachesPeers() && (leadsAny(now) || (effect == Effect.CHANGE && isHealthy(now))),
                    () -> call.completeExceptionally(reachesPeers() ? replaced(effect) : cutOff(effect.ifLost())));
            return call;
        }

        /** After a planned move, the previous leader still answers, and only it knows whether it has applied a change. */
        private boolean isHealthy(MetadataImage now) {
            return now.broker(node)
                    .filter(broker -> !broker.fenced() && !broker.isSlow())
                    .isPresent();
        }

        /** A deleted partition has no successor, and its last leader explains that better. */
        private boolean leadsAny(MetadataImage now) {
            return partitions.stream().anyMatch(one -> leader(now, one).orElse(node) == node);
        }

        private Optional<Integer> leader(MetadataImage now, LogId one) {
            return now.partition(one.topicId(), one.partition()).map(PartitionImage::leader);
        }

        private ErrorReason reason() {
            return isShard ? ErrorReason.ERROR_REASON_NOT_COORDINATOR : ErrorReason.ERROR_REASON_NOT_LEADER_OR_FOLLOWER;
        }

        private BrokerException cutOff(Outcome outcome) {
            return new BrokerException(ErrorReasons.error(
                    reason(),
                    "node " + peers.self() + " is cut off from the cluster, and cannot reach node " + node,
                    "use another node",
                    outcome,
                    Map.of()));
        }

        private BrokerException replaced(Effect effect) {
            int successor = leader(image.get(), partitions.get(0)).orElse(0);
            return new BrokerException(ErrorReasons.error(
                    reason(),
                    "node " + node + " was replaced as the leader before it answered",
                    "try again",
                    effect.ifLost(),
                    // The successor of one partition says nothing about the others.
                    partitions.size() > 1
                            ? Map.of()
                            : Map.of(isShard ? "coordinator" : "leader", Integer.toString(successor))));
        }
    }
}
