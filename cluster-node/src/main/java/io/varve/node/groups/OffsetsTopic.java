// SPDX-License-Identifier: Apache-2.0
package io.varve.node.groups;

import io.varve.group.GroupCoordinator;
import io.varve.group.GroupSettings;
import io.varve.metadata.Controller;
import io.varve.metadata.NewTopicSpec;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.topic.TopicConfigs;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** {@code __consumer_offsets}, which keeps all groups: that it is there. *Thread-safe.* */
public final class OffsetsTopic {
    private static final int REPLICAS = 3;
    private static final int SEGMENT_BYTES = 16 << 20; // compaction leaves the newest segment alone

    private final Supplier<MetadataImage> image;
    private final Controller controller;
    private final int voters;
    private final int maxBatchBytes;
    private @Nullable CompletableFuture<Void> making; // guarded by this

    /**
     * @param voters how many nodes the cluster is to have at least
     * @param maxBatchBytes the most that nodes take: a group with all its members is one record
     */
    public OffsetsTopic(Supplier<MetadataImage> image, Controller controller, int voters, int maxBatchBytes) {
        this.image = image;
        this.controller = controller;
        this.voters = voters;
        this.maxBatchBytes = maxBatchBytes;
    }

    boolean isThere() {
        return image.get().topic(GroupCoordinator.TOPIC).isPresent();
    }

    /** Why nobody can join a group at this moment, for whoever does not wait; begins to make the topic. Null when it is there. */
    @Nullable
    Error missing() {
        CompletableFuture<Void> ready = ready();
        if (ready.isCompletedExceptionally()) {
            try {
                ready.join();
            } catch (CompletionException | CancellationException e) {
                return ErrorReasons.fromThrowable(e.getCause() == null ? e : e.getCause())
                        .orElseGet(() -> notAvailable(String.valueOf(e.getMessage()), "try again soon"));
            }
        }
        return isThere()
                ? null
                : notAvailable("the first group is on its way: its topic is being made", "try again soon");
    }

    /** Makes the topic when it is first needed. Fails with COORDINATOR_NOT_AVAILABLE while it cannot be made. */
    public CompletableFuture<Void> ready() {
        if (isThere()) {
            return CompletableFuture.completedFuture(null);
        }
        Error refusal = refusal(image.get());
        if (refusal != null) {
            return CompletableFuture.failedFuture(ErrorReasons.toStatus(refusal));
        }
        synchronized (this) {
            if (making == null) {
                CompletableFuture<Void> begun = make();
                making = begun;
                var unused = begun.whenComplete((done, failure) -> made());
                return begun; // if it is done already, the field is null again
            }
            return making;
        }
    }

    private synchronized void made() {
        making = null;
    }

    private int replicas(MetadataImage now) {
        return Math.min(REPLICAS, Math.max(voters, now.brokers().size()));
    }

    private @Nullable Error refusal(MetadataImage now) {
        int wanted = replicas(now);
        int there = now.brokers().size();
        if (there < wanted) {
            return notAvailable(
                    "groups need " + wanted + " nodes, of which " + there + " have registered so far",
                    "start the others; varve broker list shows who is there");
        }
        for (BrokerImage broker : now.brokers().values()) {
            if (broker.features().max() < FeatureRange.GROUPS) {
                return notAvailable(
                        "groups need all nodes on this release, and node " + broker.id() + " is on an older one",
                        "upgrade it first");
            }
        }
        return null;
    }

    static Error notAvailable(String message, String hint) {
        return ErrorReasons.error(
                ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE,
                message,
                hint,
                Outcome.OUTCOME_NOT_APPLIED,
                Map.of());
    }

    private CompletableFuture<Void> make() {
        Map<String, String> configs = Map.of(
                TopicConfigs.CLEANUP_POLICY, "compact",
                TopicConfigs.SEGMENT_BYTES, Integer.toString(SEGMENT_BYTES),
                TopicConfigs.MAX_MESSAGE_BYTES, Integer.toString(maxBatchBytes));
        NewTopicSpec spec = new NewTopicSpec(
                GroupCoordinator.TOPIC,
                GroupSettings.PARTITIONS,
                replicas(image.get()),
                new TreeMap<>(configs),
                List.of(),
                true);
        return controller.createTopics(List.of(spec), false).thenAccept(results -> {
            var error = results.get(0).error();
            if (error.isPresent() && error.get().reason() != ErrorReason.ERROR_REASON_TOPIC_ALREADY_EXISTS) {
                throw ErrorReasons.toStatus(notAvailable(
                        "the topic that keeps groups could not be made: "
                                + error.get().message(),
                        error.get().hint()));
            }
        });
    }
}
