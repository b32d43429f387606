// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.fetch.core;

import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicMode;
import io.varve.metadata.topic.TopicConfigCatalog;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A mirror topic, the partitions of it that this node leads, and the pause that one of them has asked for. <i>Confined to the link's thread.</i> */
final class TopicCopy {
    final Map<Integer, PartitionCopy> partitions = new TreeMap<>();

    private final FetchCore core;
    private TopicImage image;
    private boolean isPaused;

    // A pause that is not in the image yet. The partitions stand still from the moment at which it is wanted.
    private TopicMode.@Nullable Pause wanted;
    private boolean isAsking;
    private boolean wasCommitted;
    private long nextStepMillis;

    TopicCopy(FetchCore core, TopicImage image) {
        this.core = core;
        this.image = image;
    }

    String name() {
        return image.name();
    }

    TopicImage image() {
        return image;
    }

    TopicMode mode() {
        return image.mode();
    }

    boolean isStopped() {
        return isPaused || wanted != null;
    }

    /** Returns why the topic is about to be paused, or an empty text. */
    String blocker() {
        return wanted == null ? "" : wanted.message();
    }

    /** Returns how long the source keeps the tombstones and markers that compaction has seen (X13). */
    long deleteRetentionMillis() {
        return TopicConfigCatalog.isCompacted(image)
                ? TopicConfigCatalog.number(image, TopicConfigCatalog.DELETE_RETENTION_MS)
                : Long.MAX_VALUE;
    }

    void onImage(TopicImage newer, boolean isLinkPaused) {
        image = newer;
        boolean wasStopped = isStopped();
        isPaused = isLinkPaused || mode().pause().isPresent();
        if (wasCommitted && mode().pause().isPresent()) {
            wanted = null;
            wasCommitted = false;
        }
        if (isPaused && !wasStopped) {
            partitions.values().forEach(PartitionCopy::stop);
        }
    }

    void pause(TopicMode.PauseReason reason, String message) {
        wanted = new TopicMode.Pause(reason, message);
        wasCommitted = false;
        partitions.values().forEach(PartitionCopy::stop);
        ask(wanted);
    }

    void tick(long nowMillis) {
        if (wanted == null || isAsking || nowMillis < nextStepMillis) {
            return;
        }
        if (wasCommitted) { // The topic was resumed before this node saw the pause. If the cause remains, the partition
            // finds it again.
            wanted = null;
            wasCommitted = false;
        } else {
            ask(wanted);
        }
    }

    private void ask(TopicMode.Pause pause) {
        isAsking = true;
        core.port.pause(image.id(), pause, isCommitted -> {
            isAsking = false;
            wasCommitted = isCommitted;
            nextStepMillis = core.port.nowMillis() + core.settings.maxRetryMillis();
            if (isCommitted && mode().pause().isPresent()) {
                wanted = null;
                wasCommitted = false;
            }
        });
    }
}
