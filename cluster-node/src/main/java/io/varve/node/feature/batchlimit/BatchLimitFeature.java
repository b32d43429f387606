// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.batchlimit;

import io.varve.broker.admin.BatchLimit;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.node.feature.Feature;
import io.varve.node.feature.FeatureContext;
import io.varve.proto.HealthReason;
import io.varve.record.Sizes;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Publishes this node's {@code max.batch.bytes} and reports a topic that needs more. <i>Thread-safe.</i> */
public final class BatchLimitFeature implements Feature {
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(5);

    private final FeatureContext node;
    private final BatchLimit limit;
    private CompletableFuture<Void> publication = CompletableFuture.completedFuture(null); // guarded by this
    private boolean isStopped; // guarded by this

    public BatchLimitFeature(FeatureContext node) {
        this.node = node;
        this.limit = new BatchLimit(node.nodeId(), node.config().memory().maxBatchBytes());
    }

    @Override
    public String name() {
        return "batch limit";
    }

    @Override
    public void start() {
        imageChanged();
        node.every("checking the batch limit", CHECK_INTERVAL, () -> {
            imageChanged(); // This repeats a publication that has failed.
            String message = warning(node.image(), limit).orElse("");
            node.health().warnOrClear(name(), HealthReason.BATCH_LIMIT_LOW, message);
        });
    }

    @Override
    public synchronized void imageChanged() {
        MetadataImage image = node.image();
        if (!isStopped && publication.isDone()) {
            publication = limit.publication(image)
                    .map(node.controller()::alterEntityConfigs)
                    .orElse(publication);
        }
    }

    /** Names the node's topic that exceeds its limit the most. */
    private static Optional<String> warning(MetadataImage image, BatchLimit limit) {

        return image.topics().all().stream()
                .filter(topic -> !topic.internal() && allowedBytes(topic) > limit.bytes())
                .filter(topic -> topic.partitions().stream()
                        .anyMatch(partition -> partition.replicas().contains(limit.nodeId())))
                .max(Comparator.comparingLong(BatchLimitFeature::allowedBytes))
                .map(topic -> "topic " + topic.name() + " allows batches of "
                        + Sizes.of(allowedBytes(topic), limit.bytes()) + ", but as a leader this node accepts only "
                        + Sizes.of(limit.bytes(), allowedBytes(topic)) + ": " + BatchLimit.remedy(allowedBytes(topic)));
    }

    private static long allowedBytes(TopicImage topic) {
        return TopicConfigCatalog.number(topic, TopicConfigCatalog.MAX_MESSAGE_BYTES);
    }

    @Override
    public synchronized void stop() {
        isStopped = true;
    }
}
