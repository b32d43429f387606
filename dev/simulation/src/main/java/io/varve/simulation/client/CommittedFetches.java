// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.client;

import io.varve.record.BatchHeader;
import io.varve.record.TransactionMarker;
import io.varve.simulation.check.BatchId;
import io.varve.simulation.check.BatchSeen;
import io.varve.simulation.check.TransactionEvents;
import io.varve.storage.AbortedRange;
import io.varve.storage.LogId;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Reads committed, and leaves out aborted batches by the algorithm of Kafka's consumer. <i>Confined to the client's machine.</i> */
final class CommittedFetches {
    private static final int ONE_IN_ANY_REPLICA = 3;

    private final RoutedCalls calls;
    private final TransactionEvents events;

    CommittedFetches(RoutedCalls calls, TransactionEvents events) {
        this.calls = calls;
        this.events = events;
    }

    /** Fetches once, and supplies the next position, which is unchanged after a failure. */
    void fetch(LogId id, long offset, int maxBytes, LongConsumer then) {
        int replica = calls.host.chance(ONE_IN_ANY_REPLICA) == 0 ? calls.anyReplica(id) : 0;
        if (replica != 0) { // P55 must hold without a redirect and without a leader epoch.
            var fetch = new ClientRequest.Fetch(id.topicId(), id.partition(), 0, offset, 0, maxBytes, replica);
            calls.callOnce(
                    replica,
                    new TransactionRequest.ReadCommitted(fetch),
                    answer -> then.accept(next(id, offset, answer)));
            return;
        }
        IntFunction<ClientRequest> request = leaderEpoch -> new TransactionRequest.ReadCommitted(
                new ClientRequest.Fetch(id.topicId(), id.partition(), leaderEpoch, offset, 0, maxBytes));
        calls.call(id, request, attempts -> false, result -> then.accept(next(id, offset, result.answer())));
    }

    private long next(LogId id, long offset, @Nullable ClientAnswer answer) {
        if (answer instanceof ClientAnswer.CommittedRecords records) {
            return take(id, offset, records);
        }
        return answer instanceof ClientAnswer.TooEarly early ? early.logStartOffset() : offset;
    }

    private long take(LogId id, long offset, ClientAnswer.CommittedRecords records) {
        ByteBuffer run = records.batches();
        Deque<AbortedRange> ranges = new ArrayDeque<>(records.aborted());
        Set<Long> aborting = new HashSet<>();
        List<BatchSeen> visible = new ArrayList<>();
        long next = offset;
        for (int at = 0; at < run.limit(); at += BatchHeader.sizeInBytes(run, at)) {
            next = BatchHeader.nextOffset(run, at);
            while (!ranges.isEmpty() && ranges.element().firstOffset() < next) {
                aborting.add(ranges.remove().producerId());
            }
            TransactionMarker marker = TransactionMarker.decode(run, at);
            if (marker != null && !marker.commit()) {
                aborting.remove(marker.producerId());
            } else if (marker == null
                    && !(BatchHeader.isTransactional(run, at) && aborting.contains(BatchHeader.producerId(run, at)))) {
                visible.add(BatchId.seen(run, at));
            }
        }
        events.stableSeen(id, records.leaderEpoch(), records.lastStableOffset());
        events.read(id, records.leaderEpoch(), offset, next, visible);
        return next;
    }
}
