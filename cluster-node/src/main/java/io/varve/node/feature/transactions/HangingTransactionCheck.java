// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.transactions;

import io.varve.broker.checkpoint.NamedPartition;
import io.varve.loop.Ages;
import io.varve.metadata.image.MetadataImage;
import io.varve.node.health.NodeHealth;
import io.varve.proto.HealthReason;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Warns of a transaction that has outlived every possible timeout, and so has lost its marker or its coordinator's record (T14). */
public record HangingTransactionCheck(NodeHealth health, Duration maxTimeout) {
    private static final String COMPONENT = "transactions";
    private static final Duration GRACE = Duration.ofMinutes(5);

    /**
     * A mirror's transactions end on its source, and the link reports one that blocks a checkpoint (X16), so mirrors are left out.
     *
     * @param startMillis for each led partition that has an open transaction, when its oldest one began
     */
    public void update(Map<NamedPartition, Long> startMillis, MetadataImage image, Ages ages) {
        long limitMillis = maxTimeout.plus(GRACE).toMillis();
        List<Map.Entry<NamedPartition, Long>> hanging = startMillis.entrySet().stream()
                .filter(one -> ages.of(one.getValue()) > limitMillis)
                .filter(one -> image.topic(one.getKey().topic())
                        .filter(topic -> topic.mode().isMirror())
                        .isEmpty())
                .sorted(Map.Entry.comparingByValue())
                .toList();
        if (hanging.isEmpty()) {
            health.clear(COMPONENT);
            return;
        }
        health.warn(
                COMPONENT,
                HealthReason.HANGING_TRANSACTION,
                "a transaction has blocked the committed readers of "
                        + hanging.get(0).getKey() + " for "
                        + ages.of(hanging.get(0).getValue()) / 1000 + " s, although the longest timeout is "
                        + maxTimeout.toSeconds() + " s"
                        + (hanging.size() == 1 ? "" : "; " + hanging.size() + " partitions are affected"));
    }
}
