// SPDX-License-Identifier: Apache-2.0
package io.varve.node.partition;

import io.varve.metadata.image.ReplicaId;
import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes the files of replicas. The deletions of one replica run in order, so that a late one never removes the files of the recreated replica
 * (P43). A deletion that fails on a full disk is retried. <i>Confined to the thread that applies metadata.</i>
 */
final class ReplicaDeletions {

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaDeletions.class);

    private final Executor disk;
    private final Map<ReplicaId, Departure> all = new HashMap<>();

    /** @param disk runs the blocking file operations */
    ReplicaDeletions(Executor disk) {
        this.disk = disk;
    }

    /** Deletes a closed replica's files, or sets them aside. */
    interface Farewell {
        void run() throws LogException;
    }

    private enum Outcome {
        GONE,
        /** The disk was full, so the deletion is retried. */
        AGAIN,
        /** The deletion has failed, and the files stay until the node restarts. */
        KEPT
    }

    private record Departure(CompletableFuture<Outcome> outcome, String name, Farewell farewell) {
        boolean is(Outcome expected) {
            return outcome.isDone() && outcome.join() == expected;
        }
    }

    /**
     * @param name the partition's name in log messages
     * @param closed completes when the files are no longer in use
     */
    void begin(ReplicaId replica, String name, CompletableFuture<Void> closed, Farewell farewell) {
        Departure before = all.get(replica);
        CompletableFuture<?> earlier = before == null ? closed : before.outcome();
        CompletableFuture<Outcome> outcome = earlier.thenCombine(closed, (a, b) -> true)
                .handle((done, failure) -> true) // An earlier failure has already been logged.
                .thenApplyAsync(ready -> take(name, farewell, before == null), disk)
                .exceptionally(failure -> {
                    LOG.warn(
                            "partition {}: its files were not removed; the next start removes them or sets them aside",
                            name,
                            failure);
                    return Outcome.KEPT;
                });
        all.put(replica, new Departure(outcome, name, farewell));
    }

    private static Outcome take(String name, Farewell farewell, boolean isFirst) {
        try {
            farewell.run();
            return Outcome.GONE;
        } catch (LogException e) {
            boolean again = e.kind() == Kind.DISK_FULL;
            if (isFirst || !again) {
                LOG.warn(
                        "partition {}: its files were not removed; {}",
                        name,
                        again
                                ? "this is retried until the disk has room"
                                : "the next start removes them or sets them aside",
                        e);
            }
            return again ? Outcome.AGAIN : Outcome.KEPT;
        }
    }

    /** Returns whether the replica may be recreated, which requires that its old files are gone (P43). */
    boolean isOver(ReplicaId replica) {
        Departure departure = all.get(replica);
        return departure == null || departure.is(Outcome.GONE);
    }

    /** Returns whether no deletion is running or waiting for a retry. */
    boolean areOver() {
        return all.values().stream().allMatch(each -> each.is(Outcome.GONE) || each.is(Outcome.KEPT));
    }

    /** Forgets the finished deletions, and retries those that failed on a full disk. */
    void look() {
        all.values().removeIf(each -> each.is(Outcome.GONE));
        for (ReplicaId replica : List.copyOf(all.keySet())) {
            Departure departure = all.get(replica);
            if (departure != null && departure.is(Outcome.AGAIN)) {
                begin(replica, departure.name(), CompletableFuture.completedFuture(null), departure.farewell());
            }
        }
    }
}
