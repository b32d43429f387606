// SPDX-License-Identifier: Apache-2.0
package io.varve.transaction;

import io.varve.coordinator.core.CoordinatorException;
import io.varve.loop.Loop;
import io.varve.proto.v1.ErrorReason;
import io.varve.record.CoordinatorPosition;
import io.varve.record.TransactionMarker;
import io.varve.transaction.machine.PartitionId;
import io.varve.transaction.machine.TransactionPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Delays the commit markers of one loaded shard while a backup reads a consistent cut (T30). <i>Confined to the coordinator's loop.</i> */
final class MarkerGate {
    /** It is below the time for which a producer's next request waits for the markers (T7). */
    static final Duration HOLD_MAX = Duration.ofSeconds(2);

    private record Hold(long id, long receipt, CompletableFuture<Long> drained) {}

    private final Loop loop;
    private final MarkerSender sender;
    private final List<MarkerSender.Delivery> delayed = new ArrayList<>();
    private int unwrittenCommits;
    private @Nullable Hold hold;

    MarkerGate(Loop loop, MarkerSender sender) {
        this.loop = loop;
        this.sender = sender;
    }

    /** Aborts pass, because a restore aborts the transactions that are open at the cut anyway. */
    TransactionPort.Markers write(
            TransactionMarker marker, CoordinatorPosition position, List<PartitionId> partitions, Runnable onWritten) {
        int commits = marker.commit() ? 1 : 0;
        unwrittenCommits += commits;
        MarkerSender.Delivery delivery = sender.prepare(marker, position, partitions, () -> {
            unwrittenCommits -= commits;
            onWritten.run();
            answerIfDrained();
        });
        if (hold != null && marker.commit()) { // T30
            delayed.add(delivery);
        } else {
            sender.start(delivery);
        }
        return delivery;
    }

    /** Completes with the receipt when the markers of all earlier commits are committed. */
    CompletableFuture<Long> hold(long id, long receipt) {
        if (hold != null) {
            throw refusal("another hold on commit markers has not ended");
        }
        Hold started = new Hold(id, receipt, new CompletableFuture<>());
        hold = started;
        loop.schedule(HOLD_MAX.toNanos(), () -> end(started));
        answerIfDrained();
        return started.drained();
    }

    private void answerIfDrained() {
        if (hold != null && unwrittenCommits == delayed.size()) { // T30
            hold.drained().complete(hold.receipt());
        }
    }

    /** Returns the receipt, or throws if that hold has ended before. */
    long release(long id) {
        Hold ended = hold;
        if (ended == null || ended.id() != id) {
            throw refusal("the hold on commit markers has exceeded " + HOLD_MAX.toSeconds()
                    + " s, or its coordinator has changed");
        }
        end(ended);
        return ended.receipt();
    }

    private void end(Hold ended) {
        if (ended.equals(hold)) {
            hold = null;
            delayed.forEach(sender::start);
            delayed.clear();
            ended.drained()
                    .completeExceptionally(refusal("the markers of a committed transaction were not written in time"));
        }
    }

    private static CoordinatorException refusal(String message) {
        return new CoordinatorException(ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE, message);
    }
}
