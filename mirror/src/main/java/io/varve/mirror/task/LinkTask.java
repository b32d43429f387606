// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.task;

import io.varve.broker.security.Caller;
import io.varve.group.GroupSettings;
import io.varve.loop.Loop;
import io.varve.mirror.api.Source;
import io.varve.mirror.link.LinkDescriptions;
import io.varve.mirror.link.MirrorCore;
import io.varve.mirror.link.TaskSettings;
import io.varve.proto.internal.v1.DescribeMirrorTaskResponse;
import io.varve.proto.v1.PromoteMirrorRequest;
import io.varve.proto.v1.PromoteMirrorResponse;
import java.util.concurrent.CompletableFuture;

/**
 * Runs the {@link MirrorCore} of one link on the link's loop. The constructor, {@link #tick} and {@link #close} belong on that loop; the other methods
 * are <i>thread-safe</i>.
 */
public final class LinkTask implements AutoCloseable {
    private static final long SAMPLE_NANOS = 1_000_000_000;

    private final String link;
    private final Loop loop;
    private final TaskContext node;
    private final MirrorCore core;
    private long sampledNanos;
    private volatile long checkpointAgeMillis = -1; // volatile: read by the metrics' thread
    private volatile long sourceWritesAfterPromotion; // volatile: read by the metrics' thread

    public LinkTask(String link, Loop loop, Source source, TaskContext node) {
        this.link = link;
        this.loop = loop;
        this.node = node;
        var profile = node.broker().node();
        this.core = new MirrorCore(
                link,
                profile.id(),
                TaskSettings.of(profile.maxBatchBytes()),
                loop,
                source,
                new BrokerTaskPort(node, link));
        this.sampledNanos = loop.nowNanos() - SAMPLE_NANOS;
    }

    /** Call it about ten times a second, and for every new image. */
    public void tick() {
        core.tick();
        if (loop.nowNanos() - sampledNanos < SAMPLE_NANOS) {
            return;
        }
        sampledNanos = loop.nowNanos();
        checkpointAgeMillis = core.checkpointAgeMillis();
        sourceWritesAfterPromotion = core.sourceWritesAfterPromotion();
        if (node.image().topic(GroupSettings.TOPIC.name()).isEmpty()) {
            // This creates the offsets topic, without which the link has no coordinator.
            var unused = node.broker().groups().findCoordinator(Caller.cluster(), link);
        }
    }

    /** See {@link MirrorCore#checkpointAgeMillis}. */
    public long checkpointAgeMillis() {
        return checkpointAgeMillis;
    }

    /** See {@link MirrorCore#sourceWritesAfterPromotion}. It is 0 unless this node runs the task. */
    public long sourceWritesAfterPromotion() {
        return sourceWritesAfterPromotion;
    }

    /** See {@link MirrorCore#heapBytes}. Only the loop may call it. */
    public long heapBytes() {
        return core.heapBytes();
    }

    CompletableFuture<DescribeMirrorTaskResponse> describe() {
        return CompletableFuture.supplyAsync(
                () -> DescribeMirrorTaskResponse.newBuilder()
                        .setVersion(LinkDescriptions.require(node.image(), link).version())
                        .setDescription(core.describe())
                        .build(),
                loop::post);
    }

    CompletableFuture<PromoteMirrorResponse> promote(PromoteMirrorRequest request, long timeoutMillis) {
        return CompletableFuture.completedFuture(request)
                .thenComposeAsync(same -> core.promote(same, timeoutMillis), loop::post);
    }

    @Override
    public void close() {
        core.close();
    }
}
