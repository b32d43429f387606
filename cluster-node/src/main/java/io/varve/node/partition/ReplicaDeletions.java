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
    private final Map<ReplicaId, Deletion> all = new HashMap<>();

    /** @param disk runs the blocking file operations */
    ReplicaDeletions(Executor disk) {
        this.disk = disk;
    }

    /** Deletes a closed replica's files, or sets them aside. */
    interface FileRemoval {
        void run() throws LogException;
    }

    private enum Outcome {
        REMOVED,
        /** The disk was full, so the deletion is retried. */
        RETRY,
        /** The deletion has failed, and the files stay until the node restarts. */
        KEPT
    }

    private record Deletion(CompletableFuture<Outcome> outcome, String name, FileRemoval removal) {
        boolean is(Outcome expected) {
            return outcome.isDone() && outcome.join() == expected;
        }
    }

    /**
     * @param name the partition's name in log messages
     * @param closed completes when the files are no longer in use
     */
    void begin(ReplicaId replica, String name, CompletableFuture<Void> closed, FileRemoval removal) {
        Deletion before = all.get(replica);
        CompletableFuture<?> earlier = before == null ? closed : before.outcome();
        CompletableFuture<Outcome> outcome = earlier.thenCombine(closed, (a, b) -> true)
                .handle((done, failure) -> true) // An earlier failure has already been logged.
                .thenApplyAsync(ready -> remove(name, removal, before == null), disk)
                .exceptionally(failure -> {
                    LOG.warn(
                            "partition {}: its files were not removed; the next start removes them or sets them aside",
                            name,
                            failure);
                    return Outcome.KEPT;
                });
        all.put(replica, new Deletion(outcome, name, removal));
    }

    private static Outcome remove(String name, FileRemoval removal, boolean isFirst) {
        try {
            removal.run();
            return Outcome.REMOVED;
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
            return again ? Outcome.RETRY : Outcome.KEPT;
        }
    }

    /** Returns whether the replica may be recreated, which requires that its old files are gone (P43). */
    boolean mayRecreate(ReplicaId replica) {
        Deletion deletion = all.get(replica);
        return deletion == null || deletion.is(Outcome.REMOVED);
    }

    /** Returns whether no deletion is running or waiting for a retry. */
    boolean isIdle() {
        return all.values().stream().allMatch(each -> each.is(Outcome.REMOVED) || each.is(Outcome.KEPT));
    }

    /** Forgets the finished deletions, and retries those that failed on a full disk. */
    void retryFailed() {
        all.values().removeIf(each -> each.is(Outcome.REMOVED));
        for (ReplicaId replica : List.copyOf(all.keySet())) {
            Deletion deletion = all.get(replica);
            if (deletion != null && deletion.is(Outcome.RETRY)) {
                begin(replica, deletion.name(), CompletableFuture.completedFuture(null), deletion.removal());
            }
        }
    }
}
