// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.worker;

import com.google.protobuf.ByteString;
import io.varve.client.ErrorDetails;
import io.varve.client.internal.Backoff;
import io.varve.client.internal.producer.TopicView;
import io.varve.proto.Uuids;
import io.varve.proto.v1.StartWork;
import io.varve.proto.v1.WorkPartition;
import io.varve.proto.v1.WorkRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Keeps a stream to each node that leads a partition of the worker's topics, with those partitions attached. */
final class LeaderStreams {
    private static final Backoff BACKOFF = Backoff.upToMillis(1000);

    /** A topic that was just created takes a moment to be known everywhere. */
    private static final long UNKNOWN_TOPIC_GRACE_NANOS = 2_000_000_000;

    /** A stream or an attachment that has lasted this long was a success, even if it brought no record. */
    private static final long STABLE_NANOS = 10_000_000_000L;

    private final String queue;
    private final WorkerPort port;
    private final Consumer<WorkerPartition> locksLost;
    private final Map<String, Topic> topics = new LinkedHashMap<>();
    private final Map<ByteString, Topic> byId = new HashMap<>();
    private final List<Link> links = new ArrayList<>();
    private @Nullable ErrorDetails failure;
    private int lastStream;
    private long wakeNanos;

    private static final class Topic {
        final String name;
        final List<WorkerPartition> routes = new ArrayList<>();
        ByteString id = ByteString.EMPTY;
        long refreshAtNanos;
        int failures;
        long missingSinceNanos = WorkerCore.NEVER;

        Topic(String name) {
            this.name = name;
        }
    }

    /** @param locksLost called when a partition's attachment has ended */
    LeaderStreams(WorkerSettings settings, WorkerPort port, Consumer<WorkerPartition> locksLost) {
        this.queue = settings.queue();
        this.port = port;
        this.locksLost = locksLost;
        settings.topics().forEach(name -> topics.put(name, new Topic(name)));
    }

    List<Link> links() {
        return links;
    }

    /** Returns the first failure that would recur. After it, no stream is opened and no partition is attached. */
    @Nullable
    ErrorDetails failure() {
        return failure;
    }

    void fail(ErrorDetails error) {
        if (failure == null) {
            failure = error;
        }
    }

    @Nullable
    Link link(int stream) {
        for (Link link : links) {
            if (link.stream == stream) {
                return link;
            }
        }
        return null;
    }

    @Nullable
    WorkerPartition route(ByteString topicId, int partition) {
        Topic topic = byId.get(topicId);
        return topic == null || partition < 0 || partition >= topic.routes.size() ? null : topic.routes.get(partition);
    }

    void metadata(TopicView view, long now) {
        Topic topic = topics.get(view.name());
        if (topic == null) {
            return;
        }
        wakeNanos = now;
        UUID uuid = view.id();
        ByteString id = uuid == null ? ByteString.EMPTY : Uuids.toBytes(uuid);
        if (!id.equals(topic.id)) {
            forget(topic);
            topic.id = id;
        }
        ErrorDetails error = view.error();
        if (error != null) {
            topic.missingSinceNanos = Math.min(topic.missingSinceNanos, now);
            if (now - topic.missingSinceNanos >= UNKNOWN_TOPIC_GRACE_NANOS) {
                fail(error);
            }
            retry(topic, error, now);
            return;
        }
        byId.put(id, topic);
        topic.failures = 0;
        topic.missingSinceNanos = WorkerCore.NEVER;
        for (int partition = 0; partition < view.partitions().size(); partition++) {
            if (partition == topic.routes.size()) {
                WorkPartition.Builder name = WorkPartition.newBuilder().setTopicId(id);
                topic.routes.add(new WorkerPartition(
                        topic.name, name.setPartition(partition).build()));
            }
            follow(topic.routes.get(partition), view.partitions().get(partition));
        }
    }

    void metadataFailed(String name, ErrorDetails error, long now) {
        Topic topic = topics.get(name);
        if (topic != null) {
            topic.missingSinceNanos = WorkerCore.NEVER;
            retry(topic, error, now);
        }
    }

    private void retry(Topic topic, ErrorDetails error, long now) {
        if (!error.retriable()) {
            fail(error);
        }
        refresh(topic, now + BACKOFF.nanos(++topic.failures, now));
    }

    /** Schedules a lookup of the partition's leader. */
    void refresh(WorkerPartition route, long atNanos) {
        refresh(Objects.requireNonNull(topics.get(route.topic)), atNanos);
    }

    private void refresh(Topic topic, long atNanos) {
        topic.refreshAtNanos = Math.min(topic.refreshAtNanos, atNanos);
        wakeNanos = Math.min(wakeNanos, atNanos);
    }

    private void forget(Topic topic) {
        byId.remove(topic.id);
        for (WorkerPartition route : topic.routes) {
            route.isDeleted = true;
            move(route, 0);
        }
        topic.routes.clear();
    }

    private void follow(WorkerPartition route, TopicView.Leader leader) {
        int node = route.leader == null ? 0 : route.leader.node;
        if (leader.epoch() > route.leaderEpoch || (leader.epoch() == route.leaderEpoch && leader.node() != node)) {
            route.leaderEpoch = leader.epoch();
            move(route, leader.node());
        }
    }

    private void move(WorkerPartition route, int node) {
        Link before = route.leader;
        if (before != null) {
            if (route.isAttached && before.node != node) {
                port.send(
                        before.stream,
                        WorkRequest.newBuilder().setDetach(route.name).build());
            }
            lose(route, before);
            before.led--;
        }
        route.leader = node == 0 ? null : linkTo(node);
        if (route.leader != null) {
            route.leader.led++;
        }
        route.failures = 0;
        route.attachAtNanos = 0;
    }

    private Link linkTo(int node) {
        for (Link link : links) {
            if (link.node == node) {
                return link;
            }
        }
        Link link = new Link(node);
        links.add(link);
        return link;
    }

    private void lose(WorkerPartition route, Link link) {
        if (route.isAttached) {
            route.isAttached = false;
            link.attached--;
        }
        route.tenure++;
        locksLost.accept(route);
    }

    void detached(Link link, WorkerPartition route, ErrorDetails error, long now) {
        if (route.leader != link) {
            return;
        }
        lose(route, link);
        route.failures = now - route.attachAtNanos > STABLE_NANOS ? 0 : route.failures;
        route.attachAtNanos = now + BACKOFF.nanos(++route.failures, now);
        refresh(route, route.attachAtNanos);
        report(error, route.failures);
    }

    void ended(Link link, ErrorDetails error, long now) {
        link.reset();
        link.failures = now - link.openAtNanos > STABLE_NANOS ? 0 : link.failures;
        link.openAtNanos = now + BACKOFF.nanos(++link.failures, now);
        for (Topic topic : topics.values()) {
            for (WorkerPartition route : topic.routes) {
                if (route.leader == link) {
                    lose(route, link);
                    refresh(topic, link.openAtNanos);
                }
            }
        }
        report(error, link.failures);
    }

    private void report(ErrorDetails error, int failures) {
        if (error.retriable()) {
            port.retrying(error, failures);
        } else {
            fail(error);
        }
    }

    /** Opens and closes streams, and requests metadata. If it returns true, {@link #attach} must follow. */
    boolean connect(long now) {
        if (failure != null || now < wakeNanos) {
            return false;
        }
        wakeNanos = WorkerCore.NEVER;
        for (Link link : links) {
            if (link.led == 0) {
                close(link);
            } else if (link.stream == 0 && isDue(link.openAtNanos, now)) {
                link.stream = ++lastStream;
                port.open(link.stream, link.node);
                StartWork.Builder start = StartWork.newBuilder().setQueue(queue);
                port.send(link.stream, WorkRequest.newBuilder().setStart(start).build());
            }
        }
        links.removeIf(link -> link.led == 0);
        for (Topic topic : topics.values()) {
            if (isDue(topic.refreshAtNanos, now)) {
                topic.refreshAtNanos = WorkerCore.NEVER;
                port.refresh(topic.name);
            }
        }
        return true;
    }

    void attach(long now) {
        for (Topic topic : topics.values()) {
            for (WorkerPartition route : topic.routes) {
                Link link = route.leader;
                if (link != null && link.stream != 0 && !route.isAttached && isDue(route.attachAtNanos, now)) {
                    route.isAttached = true;
                    link.attached++;
                    port.send(
                            link.stream,
                            WorkRequest.newBuilder().setAttach(route.name).build());
                }
            }
        }
    }

    /** Returns when {@link #connect} has something to do. */
    long wakeNanos() {
        return failure == null ? wakeNanos : WorkerCore.NEVER;
    }

    /** Also notes a time that is not due as a time to wake. */
    private boolean isDue(long atNanos, long now) {
        if (atNanos > now) {
            wakeNanos = Math.min(wakeNanos, atNanos);
        }
        return atNanos <= now;
    }

    void close(Link link) {
        if (link.stream != 0) {
            port.halfClose(link.stream);
            link.reset();
        }
    }
}
