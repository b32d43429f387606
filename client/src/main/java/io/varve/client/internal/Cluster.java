// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import io.grpc.MethodDescriptor;
import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.client.internal.RetryingCall.Repeat;
import io.varve.proto.v1.ClusterMetadata;
import io.varve.proto.v1.GetMetadataRequest;
import io.varve.proto.v1.GetMetadataResponse;
import io.varve.proto.v1.MetadataServiceGrpc;
import io.varve.proto.v1.TopicMetadata;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Locates nodes and partition leaders. It retries requests across nodes until the request timeout, and watches the metadata of the topics
 * in use at two nodes. Futures complete on an event loop or the timer thread, so dependent stages must not block. <i>Thread-safe.</i>
 */
public final class Cluster {
    /** How long an unknown topic is retried, because a new topic takes time to reach every node. */
    public static final Duration UNKNOWN_TOPIC_GRACE = Duration.ofSeconds(2);

    /** Without a watch, calls fetch a second node's metadata at most this often. */
    private static final long RECHECK_NANOS = 1_000_000_000;

    /** Older metadata is no evidence that a node is alive. */
    private static final long EVIDENCE_NANOS = 5_000_000_000L;

    private final ClientSettings settings;
    private final Connections connections;
    private final Timer timer;
    private final Routes routes;
    private final NodeChoice choice;
    private final MetadataWatch watch;
    private final MetadataWatch standby;
    private final Failovers failovers;
    private volatile long lastMetadataNanos; // volatile: written by the threads that receive metadata
    private volatile long comparedNanos = System.nanoTime(); // volatile: callers race, which costs one more request
    private final WatchedTopics watched;
    private final Map<String, CompletableFuture<TopicMetadata>> refreshing = new ConcurrentHashMap<>();
    private final Set<CompletableFuture<?>> open = ConcurrentHashMap.newKeySet();
    private volatile boolean closed; // volatile: written by the closing thread, read by all callers

    /** Receives the names of topics whose metadata has changed. It is called on any of the client's threads, and must only post a task. */
    public interface TopicListener {
        void changed(Set<String> topics);
    }

    Cluster(ClientSettings settings, Routes routes, Connections connections, Timer timer) {
        this.routes = routes;
        this.watched = new WatchedTopics(routes);
        this.settings = settings;
        this.connections = connections;
        this.timer = timer;
        this.choice = new NodeChoice(settings.bootstrap(), settings.access().onlyBootstrap(), routes);
        this.failovers = new Failovers(routes, choice, timer);
        this.watch = new MetadataWatch(this, routes, choice, connections, timer, false);
        this.standby = new MetadataWatch(this, routes, choice, connections, timer, true);
    }

    public Failovers failovers() {
        return failovers;
    }

    MetadataWatch otherWatch(MetadataWatch one) {
        return one == watch ? standby : watch;
    }

    /** Notes that a node has sent or confirmed its metadata. */
    void metadataReceived() {
        lastMetadataNanos = System.nanoTime();
    }

    /** Notifies the listener of metadata changes in the topics that it follows, until {@link #removeListener} is called. */
    public void addListener(TopicListener listener) {
        watched.addListener(listener);
    }

    public void removeListener(TopicListener listener) {
        rewatchIf(watched.removeListener(listener));
    }

    /** Returns the advertised address of a node, or null if it is unknown. */
    public @Nullable NodeAddress address(int node) {
        return routes.address(node);
    }

    /** Returns the preferred address for a request that any node can answer. */
    public NodeAddress preferredAddress() {
        return choice.inOrder().get(0);
    }

    /** Records that an address was unreachable, so that others are preferred for a while. */
    public void markUnreachable(NodeAddress address) {
        choice.failed(address);
    }

    /** Returns the cached metadata of a topic, or null if there is none or the topic does not exist. */
    public @Nullable TopicMetadata known(String topic) {
        return routes.topic(topic);
    }

    /** Watches a topic for leader changes, at least until the listener unfollows it or is removed. */
    public void follow(TopicListener listener, String topic) {
        rewatchIf(watched.add(listener, topic));
    }

    /** Lets the client forget the matching topics, unless another listener follows them. */
    public void unfollow(TopicListener listener, Predicate<String> topics) {
        rewatchIf(watched.remove(listener, topics));
    }

    private void rewatchIf(boolean topicsChanged) {
        if (topicsChanged) {
            watch.topicsChanged();
            standby.topicsChanged();
        }
    }

    List<String> watchedTopics() {
        return watched.names();
    }

    /** Starts watching the nodes, so that {@link Failovers} works before any topic is in use. */
    public void followNodes() {
        if (!routes.areKnown()) {
            var unused = metadata(List.of()); // A watch alone would wait a second for a silent bootstrap address.
        }
        watch.start();
        standby.start();
    }

    /** Adds the diagnosis to a network error or timeout if the client has no connection to a node that others list as alive. */
    public ErrorDetails explain(int node, ErrorDetails error) {
        NodeAddress address = address(node);
        if (address == null
                || !(error.reason().equals("NETWORK_EXCEPTION")
                        || error.reason().equals("REQUEST_TIMED_OUT"))
                || !routes.isAlive(node)
                || System.nanoTime() - lastMetadataNanos > EVIDENCE_NANOS
                || !connections.reachesOnlyOthers(address)) {
            return error;
        }
        return Errors.unreachable(node, address, error);
    }

    void close() {
        closed = true;
        watch.close();
        standby.close();
        open.forEach(Cluster::fail);
    }

    /** Fails the future if it is incomplete when the client is closed, because its next attempt would never run. */
    public <T> CompletableFuture<T> untilClosed(CompletableFuture<T> future) {
        open.add(future);
        var unused = future.whenComplete((outcome, failure) -> open.remove(future));
        if (closed) {
            fail(future);
        }
        return future;
    }

    private static void fail(CompletableFuture<?> future) {
        future.completeExceptionally(Exceptions.of(Errors.local(
                ErrorCode.CANCELLED, "CLIENT_CLOSED", "the client was closed before a response arrived", "")));
    }

    /** Merges metadata into the cache, ignoring stale entries, and notifies the listeners of changes. */
    void learn(ClusterMetadata answer) {
        metadataReceived();
        watched.trimRoutes();
        Set<String> changed = routes.learn(answer);
        if (!changed.isEmpty()) {
            watched.usersOf(changed).forEach(TopicListener::changed);
        }
    }

    /** Applies the leader hint of an error, if it has one. Returns whether the cache changed, in which case the listeners were notified. */
    public boolean learnFrom(ErrorDetails error) {
        Map<String, String> fields = error.metadata();
        String topic = fields.getOrDefault("topic", "");
        boolean changed;
        try {
            changed = routes.hint(
                    topic,
                    fields.getOrDefault("topicId", ""),
                    Integer.parseInt(fields.getOrDefault("partition", "-1")),
                    Integer.parseInt(fields.getOrDefault("leader", "0")),
                    Integer.parseInt(fields.getOrDefault("leaderEpoch", "0")),
                    Long.parseLong(fields.getOrDefault("metadataIndex", "0")));
        } catch (NumberFormatException e) {
            return false;
        }
        if (changed) {
            watched.usersOf(Set.of(topic)).forEach(TopicListener::changed);
        }
        return changed;
    }

    /** Fetches one topic's metadata. Concurrent callers share one request. The metadata of a missing topic carries an error. */
    public CompletableFuture<TopicMetadata> refresh(String topic) {
        CompletableFuture<TopicMetadata> mine = new CompletableFuture<>();
        CompletableFuture<TopicMetadata> earlier = refreshing.putIfAbsent(topic, mine);
        if (earlier != null) {
            return earlier;
        }
        metadata(List.of(topic)).whenComplete((metadata, failure) -> {
            refreshing.remove(topic, mine);
            if (metadata == null) {
                mine.completeExceptionally(failure);
            } else if (metadata.getTopicsCount() != 1) {
                mine.completeExceptionally(new IllegalStateException("the metadata response for topic " + topic
                        + " has " + metadata.getTopicsCount() + " topics instead of 1"));
            } else {
                mine.complete(metadata.getTopics(0));
            }
        });
        return mine;
    }

    /** Fetches the nodes and the named topics. Each topic has the newest known metadata, or an error if it does not exist. */
    public CompletableFuture<ClusterMetadata> metadata(List<String> names) {
        GetMetadataRequest request =
                GetMetadataRequest.newBuilder().addAllTopics(names).build();
        return askAny(MetadataServiceGrpc.getGetMetadataMethod(), request, true)
                .thenApply(GetMetadataResponse::getMetadata)
                .thenApply(answer -> {
                    learn(answer);
                    ClusterMetadata.Builder best = answer.toBuilder();
                    for (int i = 0; i < answer.getTopicsCount(); i++) {
                        // The cache may be newer than the response of a lagging node.
                        TopicMetadata known = known(answer.getTopics(i).getName());
                        if (known != null) {
                            best.setTopics(i, known);
                        }
                    }
                    return best.build();
                });
    }

    /**
     * Sends a request to successive nodes, until one answers or the request timeout expires.
     *
     * @param repeatable whether the request is idempotent, so that it can be retried after an unknown outcome
     */
    public <Q, R> CompletableFuture<R> askAny(MethodDescriptor<Q, R> method, Q request, boolean repeatable) {
        return askAny(method, request, repeatable, settings.requestTimeout());
    }

    /** Works like {@link #askAny(MethodDescriptor, Object, boolean)}, with another timeout. */
    public <Q, R> CompletableFuture<R> askAny(
            MethodDescriptor<Q, R> method, Q request, boolean repeatable, Duration timeout) {
        return askAny(method, request, repeatable ? Repeat.ANY_TIME : Repeat.IF_NOT_APPLIED, timeout);
    }

    /** Asks one node at a time, but stops waiting for one that is fenced. The caller retries after an unknown outcome. */
    public <Q, R> CompletableFuture<R> askAnyUntilFenced(MethodDescriptor<Q, R> method, Q request) {
        followNodes();
        return askAny(method, request, Repeat.BY_CALLER, settings.requestTimeout());
    }

    private <Q, R> CompletableFuture<R> askAny(
            MethodDescriptor<Q, R> method, Q request, Repeat repeat, Duration timeout) {
        long now = System.nanoTime();
        if (!watch.isActive() && now - comparedNanos >= RECHECK_NANOS) {
            comparedNanos = now;
            askSecondNode();
        }
        if (repeat == Repeat.ANY_TIME) {
            return callWithRetries(method, request, repeat, timeout);
        }
        // A change with an unknown outcome cannot be retried, so a metadata request first finds a responsive node.
        return metadata(List.of()).thenCompose(nodes -> callWithRetries(method, request, repeat, timeout));
    }

    /** Fetches metadata from a second node. The preferred node may be stale, and then only another one lists it as fenced. */
    private void askSecondNode() {
        NodeAddress other = choice.otherThan(preferredAddress());
        if (other != null) {
            GetMetadataRequest request = GetMetadataRequest.getDefaultInstance();
            var unused = connections
                    .ask(other, MetadataServiceGrpc.getGetMetadataMethod(), request, EVIDENCE_NANOS)
                    .thenApply(answer -> routes.learn(answer.getMetadata()));
        }
    }

    private <Q, R> CompletableFuture<R> callWithRetries(
            MethodDescriptor<Q, R> method, Q request, Repeat repeat, Duration timeout) {
        return untilClosed(
                new RetryingCall<>(connections, choice, failovers, timer, method, request, repeat, timeout.toNanos())
                        .start());
    }

    /** Asks a given node once, and stops waiting if it is fenced. */
    public <Q, R> CompletableFuture<R> ask(int node, MethodDescriptor<Q, R> method, Q request, long timeoutNanos) {
        NodeAddress address = address(node);
        if (address == null) {
            return CompletableFuture.failedFuture(
                    Exceptions.of(Errors.network("node " + node + " has no known address", Outcome.NOT_APPLIED)));
        }
        return failovers
                .guard(connections.ask(address, method, request, timeoutNanos), address::equals)
                .exceptionally(failure -> {
                    throw Exceptions.of(explain(
                            node, ClientContext.asVarveException(failure).details()));
                });
    }
}
