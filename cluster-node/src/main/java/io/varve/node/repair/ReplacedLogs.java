// SPDX-License-Identifier: Apache-2.0
package io.varve.node.repair;

import io.varve.metadata.image.PartitionImage;
import io.varve.node.upkeep.Job;
import io.varve.storage.LogId;
import io.varve.storage.PartitionLog;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the {@code .damaged} copies of logs once another copy is verified (H10). That is the replica itself when it
 * has copied everything and is in sync. On a full disk, where it cannot get there, it is a leader that has just scrubbed its log (H16).
 * <i>Thread-safe.</i>
 *
 * @param isCurrent completes with whether the node's metadata is up to date
 */
public record ReplacedLogs(
        RepairNode node, BooleanSupplier isDiskFull, Supplier<CompletableFuture<Boolean>> isCurrent, Duration interval)
        implements Job {
    private static final Logger LOG = LoggerFactory.getLogger(ReplacedLogs.class);

    @Override
    public Progress step(long maxBytes) {
        return new Later(isCurrent
                .get()
                .thenCompose(current -> current ? sweep() : CompletableFuture.completedFuture(null))
                .thenApply(none -> new Completed(0, interval)));
    }

    private CompletableFuture<Void> sweep() {
        return node.onDisk(node.directory()::replacedLogs).thenCompose(ids -> {
            CompletableFuture<Void> all = CompletableFuture.completedFuture(null);
            for (LogId id : ids) {
                all = all.thenCompose(none -> isObsolete(id))
                        .thenCompose(isObsolete -> isObsolete ? delete(id) : CompletableFuture.completedFuture(null));
            }
            return all;
        });
    }

    private CompletableFuture<Boolean> isObsolete(LogId id) {
        int self = node.peers().self();
        PartitionLog log = node.directory().find(id).orElse(null);
        PartitionImage state =
                node.state(id).filter(p -> p.replicas().contains(self)).orElse(null);
        if (log == null || state == null) { // It is obsolete once the replica has been removed.
            return CompletableFuture.completedFuture(log == null && state == null);
        }
        // After an unclean election, the old copy may have records that the leader lacks.
        if (!state.hasLeader() || hasLossNotice(id)) {
            return CompletableFuture.completedFuture(false);
        }
        if (state.isr().contains(self)) {
            return CompletableFuture.completedFuture(
                    log.damage().isEmpty() && log.holes().isEmpty());
        }
        // A scrub can take hours, so the election may also come meanwhile.
        return isDiskFull.getAsBoolean()
                ? node.isWholeOn(state.leader(), log).thenApply(isWhole -> isWhole && !hasLossNotice(id))
                : CompletableFuture.completedFuture(false);
    }

    private boolean hasLossNotice(LogId id) {
        return node.image()
                .get()
                .topic(id.topicId())
                .map(topic -> topic.dataLoss().containsKey(id.partition()))
                .orElse(false);
    }

    private CompletableFuture<Void> delete(LogId id) {
        return node.onDisk(() -> {
                    node.directory().deleteReplaced(id);
                    return id;
                })
                .thenAccept(deleted -> LOG.info("log {}: deleted its old copy, which is no longer needed", deleted));
    }
}
