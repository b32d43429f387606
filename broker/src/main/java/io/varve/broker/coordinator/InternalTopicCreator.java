// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.coordinator;

import static io.varve.broker.coordinator.InternalTopic.notAvailable;

import io.varve.broker.error.BrokerException;
import io.varve.coordinator.CoordinatorTopic;
import io.varve.coordinator.core.CoordinatorException;
import io.varve.metadata.Controller;
import io.varve.metadata.NewTopicSpec;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Creates a coordinator's internal topic on first use. No method blocks. *Thread-safe.* */
public final class InternalTopicCreator {
    /** The replication factor in a cluster that has enough nodes. */
    public static final int REPLICAS = 3;

    /** Segments are small, because compaction skips the active one. */
    public static final int SEGMENT_BYTES = 16 << 20;

    private final CoordinatorTopic topic;

    private final Supplier<MetadataImage> image;
    private final Controller controller;
    private final int voters;
    private final int maxBatchBytes;
    private @Nullable CompletableFuture<Void> creation; // guarded by this

    /**
     * @param voters the number of nodes that the cluster will have at least
     * @param maxBatchBytes the largest batch that nodes accept; the topic allows it because a single record can be large
     */
    public InternalTopicCreator(
            CoordinatorTopic topic,
            Supplier<MetadataImage> image,
            Controller controller,
            int voters,
            int maxBatchBytes) {
        this.topic = topic;

        this.image = image;
        this.controller = controller;
        this.voters = voters;
        this.maxBatchBytes = maxBatchBytes;
    }

    /** Returns this node's batch limit, with which it would create the topic. */
    public int maxBatchBytes() {
        return maxBatchBytes;
    }

    public boolean exists() {
        return image.get().topic(topic.name()).isPresent();
    }

    /** For callers that cannot wait: returns null if the topic exists, and otherwise starts to create it and returns the error for the client. */
    public @Nullable Error missing() {
        Throwable failure = ready().handle((done, thrown) -> thrown).getNow(null);
        if (failure != null) {
            Throwable cause = BrokerException.unwrap(failure);
            return cause instanceof CoordinatorException known
                    ? known.error()
                    : notAvailable(String.valueOf(cause.getMessage()), "try again soon");
        }
        return exists() ? null : notAvailable(topic.name() + " is being created", "try again soon");
    }

    /**
     * Creates the topic unless it exists; concurrent callers share one request. The future fails with a {@link CoordinatorException} while the topic cannot
     * be created, or with the controller's exception if the request gets no answer.
     */
    public CompletableFuture<Void> ready() {
        if (exists()) {
            return CompletableFuture.completedFuture(null);
        }
        Error refusal = refusal(image.get());
        if (refusal != null) {
            return CompletableFuture.failedFuture(new CoordinatorException(refusal));
        }
        synchronized (this) {
            if (creation == null) {
                CompletableFuture<Void> started = create();
                creation = started;
                var unused = started.whenComplete((done, failure) -> creationEnded());
                return started; // The field is null again if the future is already done.
            }
            return creation;
        }
    }

    private synchronized void creationEnded() {
        creation = null;
    }

    /** Returns the replication factor of a topic that the cluster creates for itself. */
    public static int replicas(MetadataImage now, int voters) {
        return Math.min(REPLICAS, Math.max(voters, now.brokers().size()));
    }

    private @Nullable Error refusal(MetadataImage now) {
        int wanted = replicas(now, voters);
        int registered = now.brokers().size();
        if (registered < wanted) {
            return notAvailable(
                    topic.keyType() + "s need " + wanted + " nodes, but only " + registered + " have registered so far",
                    "start the remaining nodes; varve broker list shows the registered nodes");
        }
        return null;
    }

    private CompletableFuture<Void> create() {
        Map<String, String> configs = Map.of(
                TopicConfigCatalog.CLEANUP_POLICY, "compact",
                TopicConfigCatalog.SEGMENT_BYTES, Integer.toString(SEGMENT_BYTES),
                TopicConfigCatalog.MAX_MESSAGE_BYTES, Integer.toString(maxBatchBytes));
        NewTopicSpec spec = new NewTopicSpec(
                topic.name(), topic.shards(), replicas(image.get(), voters), new TreeMap<>(configs), List.of(), true);
        return controller.createTopics(List.of(spec), false).thenAccept(results -> {
            var error = results.get(0).error();
            if (error.isPresent() && error.get().reason() != ErrorReason.ERROR_REASON_TOPIC_ALREADY_EXISTS) {
                throw new CoordinatorException(notAvailable(
                        topic.name() + " could not be created: " + error.get().message(),
                        error.get().hint()));
            }
        });
    }
}
