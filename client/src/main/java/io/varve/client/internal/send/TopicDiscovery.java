// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.send;

import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.client.internal.ClientContext;
import io.varve.client.internal.Cluster;
import io.varve.client.internal.Errors;
import io.varve.client.internal.Exceptions;
import io.varve.client.internal.ProducerSettings;
import io.varve.client.internal.TlsFailures;
import io.varve.client.internal.TopicViews;
import io.varve.client.internal.producer.Batch;
import io.varve.client.internal.producer.ProducerCore;
import io.varve.client.internal.producer.ProducerPort;
import io.varve.client.internal.producer.TopicView;
import io.varve.proto.v1.TopicMetadata;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds the partitions of a producer's topics, passes their metadata to the core and its shapes to the buffers, and forgets idle
 * topics. <i>Confined to the sender thread</i>, except for the methods that only post.
 */
final class TopicDiscovery implements Cluster.TopicListener {
    private static final long RETRY_NANOS = 100_000_000;

    /** Creates the buffer of a partition. */
    interface BufferFactory {
        PartitionBuffer create(String topic, int partition);
    }

    private final ClientContext context;
    private final Mailbox mailbox;
    private final ProducerCore core;
    private final Map<String, TopicBuffers> topics;
    private final BufferFactory buffers;
    private final Callbacks callbacks;
    private final Counts counts;
    private final long deliveryTimeoutNanos;
    private final long maxIdleNanos;
    private long forgetAtNanos;
    private boolean stopped;

    TopicDiscovery(
            ClientContext context,
            ProducerSettings settings,
            Mailbox mailbox,
            ProducerCore core,
            Map<String, TopicBuffers> topics,
            BufferFactory buffers,
            Callbacks callbacks,
            Counts counts) {
        this.context = context;
        this.deliveryTimeoutNanos = settings.deliveryTimeout().toNanos();
        this.maxIdleNanos = settings.metadataMaxIdle().toNanos();
        this.forgetAtNanos = System.nanoTime() + maxIdleNanos;
        this.mailbox = mailbox;
        this.core = core;
        this.topics = topics;
        this.buffers = buffers;
        this.callbacks = callbacks;
        this.counts = counts;
    }

    void start() {
        context.cluster().addListener(this);
    }

    void stop() {
        stopped = true;
        context.cluster().removeListener(this);
    }

    /** Forgets the topics that were not used between two checks, and returns when the next check is due. */
    long forgetIdleTopics(long now) {
        if (now - forgetAtNanos >= 0 && !stopped) {
            forgetAtNanos = now + maxIdleNanos;
            Set<String> idle = new HashSet<>();
            for (TopicBuffers topic : List.copyOf(topics.values())) {
                if (core.mayForget(topic.topic) && topic.forgetIfIdle(topics)) {
                    idle.add(topic.topic);
                }
            }
            core.forget(idle);
            context.cluster().unfollow(this, idle::contains);
        }
        return forgetAtNanos;
    }

    private boolean isForgotten(TopicBuffers topic) {
        return topics.get(topic.topic) != topic;
    }

    /** Applies new leaders as soon as the client knows of them. It only posts. */
    @Override
    public void changed(Set<String> names) {
        mailbox.post(() -> {
            for (String name : names) {
                TopicMetadata known = context.cluster().known(name);
                if (topics.containsKey(name) && known != null && !stopped) {
                    publish(known);
                }
            }
        });
    }

    /** Requests the partitions of a topic for records that wait for them. It only posts. */
    void ask(TopicBuffers topic) {
        mailbox.post(() -> {
            if (isForgotten(topic)) {
                return;
            }
            context.cluster().follow(this, topic.topic);
            context.cluster()
                    .refresh(topic.topic)
                    .whenComplete((metadata, failure) -> mailbox.post(() -> learned(topic, metadata, failure)));
        });
    }

    /** Requests a topic's metadata for the core. */
    void refresh(String topic) {
        context.cluster()
                .refresh(topic)
                .whenComplete((metadata, failure) -> mailbox.post(() -> {
                    if (!topics.containsKey(topic)) {
                        return;
                    }
                    if (metadata == null) {
                        core.metadataFailed(
                                topic, ClientContext.asVarveException(failure).details(), System.nanoTime());
                    } else {
                        publish(metadata);
                    }
                }));
    }

    private void learned(TopicBuffers topic, @Nullable TopicMetadata metadata, @Nullable Throwable failure) {
        if (isForgotten(topic)) {
            return;
        }
        long now = System.nanoTime();
        if (metadata == null) {
            topic.missingSinceNanos = 0;
            ErrorDetails error = failure == null
                    ? Errors.network("the node sent no metadata", Outcome.NOT_APPLIED)
                    : ClientContext.asVarveException(failure).details();
            // If TLS fails at every node, the client is misconfigured, and waiting would only delay the message.
            boolean retry = error.retriable() && !error.reason().equals(TlsFailures.REASON);
            if (retry) {
                error = error.withMessage(error.message() + "; the delivery timeout of "
                        + deliveryTimeoutNanos / 1_000_000 + " ms has expired");
            }
            var notSent = Exceptions.of(error.withOutcome(Outcome.NOT_APPLIED));
            if (topic.giveUp(retry ? deliveryTimeoutNanos : 0, notSent, callbacks, counts)) {
                context.timer().after(RETRY_NANOS, () -> ask(topic));
            }
        } else if (metadata.hasError()) {
            topic.missingSinceNanos = topic.missingSinceNanos == 0 ? now : topic.missingSinceNanos;
            if (metadata.getError().getRetriable()
                    && now - topic.missingSinceNanos < Cluster.UNKNOWN_TOPIC_GRACE.toNanos()
                    && !stopped) {
                // A topic that was just created takes a moment to be known everywhere.
                context.timer().after(RETRY_NANOS, () -> ask(topic));
            } else {
                topic.missingSinceNanos = 0;
                failUnrouted(topic, Errors.of(metadata.getError()).withOutcome(Outcome.NOT_APPLIED));
            }
        } else {
            topic.missingSinceNanos = 0;
            publish(metadata);
            if (!topic.routed().isDone() && !stopped) {
                context.timer().after(RETRY_NANOS, () -> ask(topic));
            }
        }
    }

    private void publish(TopicMetadata metadata) {
        core.metadata(TopicViews.of(metadata), System.nanoTime());
    }

    /** See {@link ProducerPort#route}. */
    void route(TopicView view, List<Batch> unsent) {
        TopicBuffers topic = Objects.requireNonNull(topics.get(view.name()));
        topic.publish(
                Objects.requireNonNull(view.shape()),
                unsent.stream().map(batch -> (RecordBatch) batch.content()).toList(),
                partition -> buffers.create(topic.topic, partition),
                callbacks,
                counts);
        for (PartitionBuffer buffer : topic.partitions()) {
            buffer.setLeader(view.partitions().get(buffer.partition).node());
        }
    }

    /** Fails the records that wait for the topic's partitions. */
    void failUnrouted(TopicBuffers topic, ErrorDetails error) {
        topic.giveUp(0, Exceptions.of(error), callbacks, counts);
    }
}
