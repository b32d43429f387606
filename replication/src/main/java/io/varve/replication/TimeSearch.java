// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.storage.LogException;
import io.varve.storage.PartitionLog;
import io.varve.storage.TimestampOffset;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Looks up records by timestamp in both tiers (O11). The methods block on file I/O, and continue on {@code coldReads} after a remote search.
 *
 * @param end the search stops here; it is also the result if no record matches
 */
record TimeSearch(String name, Tiers tiers, PartitionLoop loop, Executor coldReads, OffsetAnswer.Found end) {
    /** A request is answered as a whole, so a hanging store must not withhold its other partitions until the client gives up. */
    private static final long STORE_WAIT_SECONDS = 10;

    /** Finds the first record with this timestamp or a later one. */
    CompletableFuture<OffsetAnswer> first(long timestampMillis) {
        return first(timestampMillis, 0);
    }

    private CompletableFuture<OffsetAnswer> first(long timestampMillis, long searchedEnd) {
        PartitionLog log = tiers.log();
        long localStart = log.localStartOffset();
        long from = Math.max(searchedEnd, tiers.logStartOffset());
        if (from < Math.min(localStart, end.offset())) {
            return firstRemote(timestampMillis, from, Math.min(localStart, end.offset()));
        }
        OffsetAnswer answer;
        try {
            answer = answer(log.offsetForTimestamp(timestampMillis, end.offset()));
        } catch (LogException e) {
            answer = new OffsetAnswer.Refused(
                    RejectReason.KAFKA_STORAGE_ERROR, "partition " + name + ": " + e.getMessage());
        }
        // Local retention may have deleted the match during the search, and it is then in the store (O11).
        boolean isOvertaken = tiers.spansStore() && log.localStartOffset() > localStart;
        return isOvertaken ? first(timestampMillis, from) : CompletableFuture.completedFuture(answer);
    }

    private CompletableFuture<OffsetAnswer> firstRemote(long timestampMillis, long from, long to) {
        LeaderTier tier = tiers.leader();
        OffsetAnswer.Refused unknown = tiers.whyManifestUnknown(
                tier == null ? RemoteLog.Status.UNKNOWN : tier.remote().status());
        // Searching only the local log would return a later record than the first match (O9).
        if (tier == null || unknown != null) {
            return CompletableFuture.completedFuture(unknown);
        }
        return withDeadline(tier.remote().offsetForTimestamp(timestampMillis, from, to))
                .thenComposeAsync(
                        found -> found.isPresent()
                                ? CompletableFuture.completedFuture(answer(found))
                                : first(timestampMillis, to),
                        coldReads)
                .exceptionally(tiers::refusal);
    }

    /** The search itself continues, so a retry finds its blocks in the cache. */
    private <T> CompletableFuture<T> withDeadline(CompletableFuture<T> search) {
        CompletableFuture<T> limited = search.copy();
        if (!limited.isDone()) {
            Runnable giveUp = () -> limited.completeExceptionally(
                    new TimeoutException("the object store did not answer a lookup by time within " + STORE_WAIT_SECONDS
                            + " s; try again, and run varve cluster health if the error persists"));
            loop.post(() -> loop.schedule(TimeUnit.SECONDS.toNanos(STORE_WAIT_SECONDS), giveUp));
        }
        return limited;
    }

    private OffsetAnswer answer(Optional<TimestampOffset> found) {
        return found.map(record ->
                        new OffsetAnswer.Found(record.offset(), record.timestampMillis(), record.leaderEpoch()))
                .orElse(end);
    }

    /** Finds the first record with the highest timestamp. */
    CompletableFuture<OffsetAnswer> newest() {
        return newest(0, Long.MAX_VALUE, end);
    }

    /** A binary search over timestamps, because a log can only find the first record at or after a given time. */
    private CompletableFuture<OffsetAnswer> newest(long from, long to, OffsetAnswer best) {
        if (from > to) {
            return CompletableFuture.completedFuture(best);
        }
        long middle = from + (to - from) / 2;
        return first(middle).thenCompose(answer -> {
            if (!(answer instanceof OffsetAnswer.Found found) || found.timestampMillis() == Long.MAX_VALUE) {
                return CompletableFuture.completedFuture(answer);
            }
            return found.timestampMillis() == OffsetAnswer.NO_TIMESTAMP
                    ? newest(from, middle - 1, best)
                    : newest(found.timestampMillis() + 1, to, found);
        });
    }
}
