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
 * Replicas whose files go. Of one that comes and goes, each departure follows the one before, so that no late deletion meets
 * the files of its next life (P43); what a full disk refuses is done later. <i>Confined to the thread that applies metadata.</i>
 */
final class ReplicaDeletions {

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaDeletions.class);

    private final Executor disk;
    private final Map<ReplicaId, Departure> all = new HashMap<>();

    /** @param disk runs what blocks on files */
    ReplicaDeletions(Executor disk) {
        this.disk = disk;
    }

    /** What is done to its files when nobody uses them any more. */
    interface Farewell {
        void run() throws LogException;
    }

    /** What became of the files. */
    private enum Outcome {
        GONE,
        /** The disk may have room the next time. */
        AGAIN,
        /** They stay as long as this process: its directory is offline. */
        KEPT
    }

    private record Departure(CompletableFuture<Outcome> outcome, String name, Farewell farewell) {
        boolean is(Outcome expected) {
            return outcome.isDone() && outcome.join() == expected;
        }
    }

    /**
     * @param name as people know it
     * @param closed when nobody uses the files any more
     */
    void begin(ReplicaId replica, String name, CompletableFuture<Void> closed, Farewell farewell) {
        Departure before = all.get(replica);
        CompletableFuture<?> earlier = before == null ? closed : before.outcome();
        CompletableFuture<Outcome> outcome = earlier.thenCombine(closed, (a, b) -> true)
                .handle((done, failure) -> true) // what went wrong before was told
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

    /** Whether a replica may be made anew: never of what it left (P43). */
    boolean isOver(ReplicaId replica) {
        Departure departure = all.get(replica);
        return departure == null || departure.is(Outcome.GONE);
    }

    /** Whether nothing is left to be done. */
    boolean areOver() {
        return all.values().stream().allMatch(each -> each.is(Outcome.GONE) || each.is(Outcome.KEPT));
    }

    /** Does again what was refused. */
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
