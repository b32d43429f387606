// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.metadata.MetadataListener;
import io.varve.metadata.image.MetadataDelta;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.machine.Baseline;
import io.varve.metadata.stream.MetadataUpdate;
import java.util.ArrayDeque;
import java.util.function.Consumer;

/** What a process hears of the metadata, from the baseline on: at once; or, where the news is slow, later and in the same order. */
final class LateMetadata implements MetadataListener {
    private final SimHost host;
    private final NodeLoop loop;
    private final Consumer<MetadataUpdate> follower;
    private final ArrayDeque<MetadataUpdate> late = new ArrayDeque<>();
    private boolean serves;

    LateMetadata(SimHost host, NodeLoop loop, Consumer<MetadataUpdate> follower) {
        this.host = host;
        this.loop = loop;
        this.follower = follower;
    }

    @Override
    public void onApplied(long index, long term, MetadataDelta delta, MetadataImage now) {
        deliver(serves ? MetadataUpdate.of(delta, now) : MetadataUpdate.reset(now));
    }

    @Override
    public void onImageReset(MetadataImage whole) {
        deliver(MetadataUpdate.reset(whole));
    }

    private void deliver(MetadataUpdate update) {
        int level = update.image().featureLevel();
        if (level > host.features().max()) {
            throw new IllegalStateException(
                    "node " + host.nodeId() + " runs a release that understands feature levels up to "
                            + host.features().max() + ", and the cluster uses level " + level);
        }
        serves = Baseline.isReached(update.image());
        if (!serves) {
            return;
        }
        long delay = host.metadataDelayNanos();
        if (delay == 0 && late.isEmpty()) {
            follower.accept(update);
            return;
        }
        late.add(update);
        loop.afterVirtual(delay == 0 ? 0 : host.random().exponential(delay), "late metadata", null, () -> {
            MetadataUpdate next = late.poll();
            if (next != null) {
                follower.accept(next);
            }
        });
    }
}
