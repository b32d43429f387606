// SPDX-License-Identifier: Apache-2.0
package io.varve.node.partition;

import io.varve.metadata.MetadataListener;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataDelta;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord;
import io.varve.metadata.image.MetadataRecord.PartitionRecord;
import io.varve.replication.port.ReplicationCounters;
import io.varve.replication.port.ReplicationCounters.Removal;
import io.varve.replication.port.ReplicationCounters.Removals;
import java.time.Duration;
import java.util.Locale;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs which node left an ISR and why. A line covers all partitions of one node and one reason, so the number of lines does not grow with
 * the number of partitions. <i>One thread at a time may call the listener's methods, and any thread {@link #logProposals}.</i>
 */
public final class IsrRemovalLog implements MetadataListener {
    public static final Duration INTERVAL = Duration.ofSeconds(5);

    private static final Logger LOG = LoggerFactory.getLogger(IsrRemovalLog.class);

    private final ReplicationCounters counters;
    private MetadataImage previous = MetadataImage.EMPTY;

    public IsrRemovalLog(ReplicationCounters counters) {
        this.counters = counters;
    }

    /** Logs the removals that this node's leaders have proposed since the previous call. */
    public void logProposals() {
        for (Removals removals : counters.takeRecentRemovals()) {
            LOG.warn(
                    "proposed to remove node {} from the ISR of {} because {} ({})",
                    removals.follower(),
                    partitions(removals.firstPartition(), removals.count()),
                    cause(removals.reason()),
                    removals.reason().name().toLowerCase(Locale.ROOT));
        }
    }

    @Override
    public void onImageReset(MetadataImage image) {
        previous = image;
    }

    /** The controller removes a node from ISRs with the same command that changes the node's registration. */
    @Override
    public void onApplied(long index, long term, MetadataDelta delta, MetadataImage image) {
        for (int node : delta.changedBrokers()) {
            previous.broker(node).ifPresent(before -> image.broker(node).ifPresent(now -> log(delta, before, now)));
        }
        previous = image;
    }

    private void log(MetadataDelta delta, BrokerImage before, BrokerImage now) {
        String first = "";
        int count = 0;
        for (MetadataRecord record : delta.records()) {
            if (record instanceof PartitionRecord changed && hasLeft(changed, now.id())) {
                if (count == 0) {
                    first = previous.topic(changed.topicId()).orElseThrow().name() + "-"
                            + changed.partition().partition();
                }
                count++;
            }
        }
        if (count > 0) {
            LOG.info(
                    "the controller removed node {} from the ISR of {} because {}",
                    now.id(),
                    partitions(first, count),
                    cause(before, now));
        }
    }

    private boolean hasLeft(PartitionRecord changed, int node) {
        return !changed.partition().isr().contains(node)
                && previous.partition(changed.topicId(), changed.partition().partition())
                        .filter(partition -> partition.isr().contains(node))
                        .isPresent();
    }

    private static String cause(Removal reason) {
        return switch (reason) {
            case LAGGING -> "it has not caught up in time";
            case FLUSH_STALLED ->
                "it responds, but confirms no batches; either its disk hangs or its link drops large packets";
            case REPLICA_UNAVAILABLE -> "its disk refuses writes, or its replica has failed or was removed";
            case SLOW_NODE -> "the controller has marked it as slow or stalled";
        };
    }

    private static String cause(BrokerImage before, BrokerImage now) {
        if (now.epoch() != before.epoch()) {
            return "it has registered again, as it does after a restart";
        } else if (now.liveness().directoryOffline()) {
            return "its storage directory is offline";
        } else if (now.liveness().shuttingDown()) {
            return "it is shutting down";
        } else if (now.fenced()) {
            return "it was fenced; the controller's log has the cause, after \"fencing node " + now.id() + "\"";
        } else if (now.isStalled() && !before.isStalled()) {
            return now.liveness().slowness().orElseThrow().describe(now.id());
        }
        return now.damaged().equals(before.damaged())
                ? "its registration has changed"
                : "it has reported damaged replicas";
    }

    private static String partitions(String first, int count) {
        return count == 1 ? first : count + " partitions, such as " + first + ",";
    }
}
