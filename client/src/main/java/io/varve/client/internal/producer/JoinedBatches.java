// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.producer;

import io.varve.client.ErrorDetails;
import io.varve.record.KeyCondition;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * Sends the conditional appends of different keys as one batch, because only one conditional batch can be in flight (T28). The leader refuses that
 * batch as a whole, and the appends that were not at fault are sent again under the same sequence (T37). No new append joins them, so they cannot
 * starve. <i>Confined to the core's thread.</i>
 */
final class JoinedBatches {
    private static final int BYTES_MAX = 256 << 10;

    /** A joined batch expires with its first part, which may cost the others this fraction of their delivery timeout. */
    private static final int TIMEOUT_DIVISOR = 16;

    private JoinedBatches() {}

    /** Removes the first waiting batch, joined with those behind it that may be. */
    static Batch takeNext(PartitionQueue queue, long deliveryTimeoutNanos) {
        Batch first = queue.waiting.remove();
        if (!isJoinable(first)) {
            return first;
        }
        int bytesMax = Math.min(
                BYTES_MAX,
                Objects.requireNonNull(Objects.requireNonNull(queue.owner.view).shape())
                        .maxBatchBytes());
        List<Batch> parts = new ArrayList<>(List.of(first));
        Set<Integer> keys = new HashSet<>(Set.of(Objects.requireNonNull(first.joinableKey)));
        long bytes = first.sizeBytes();
        for (Batch next = queue.waiting.peek(); next != null && isJoinable(next); next = queue.waiting.peek()) {
            bytes += next.sizeBytes();
            if (parts.size() == KeyCondition.CONFLICTS_MAX
                    || bytes > bytesMax
                    || next.deadlineNanos() - first.deadlineNanos() > deliveryTimeoutNanos / TIMEOUT_DIVISOR
                    || !keys.add(next.joinableKey)) {
                break;
            }
            parts.add(queue.waiting.remove());
        }
        return join(parts);
    }

    /** A round waits for an attempt of each of its own batches. */
    private static boolean isJoinable(Batch batch) {
        return batch.joinableKey != null && batch.round == null && !batch.settled;
    }

    private static Batch join(List<Batch> parts) {
        parts.forEach(part -> part.joinableKey = null);
        Batch first = parts.get(0);
        if (parts.size() == 1) {
            return first;
        }
        Batch joined = new Batch(
                first.content(),
                parts.stream().mapToInt(Batch::recordCount).sum(),
                parts.stream().mapToInt(Batch::sizeBytes).sum(),
                first.deadlineNanos(),
                first.expectedEndOffset());
        joined.parts = parts;
        return joined;
    }

    /** Replaces a joined batch that can never be stored. If the error names none of its parts, each is sent alone to find the one at fault. */
    static void split(PartitionQueue queue, Batch joined, ErrorDetails error, Outcomes outcomes) {
        Set<String> conflicts = Set.copyOf(
                List.of(error.metadata().getOrDefault("conflicts", "").split(",", -1)));
        List<Batch> others = new ArrayList<>();
        int index = 0;
        for (Batch part : joined.parts) {
            if (conflicts.contains(Integer.toString(index))) {
                outcomes.fail(part, error, false);
            } else {
                others.add(part);
            }
            index += part.recordCount();
        }
        joined.reported = true;
        queue.admitted.remove(joined);
        if (others.size() == joined.parts.size()) {
            others.reversed().forEach(queue.waiting::addFirst);
        } else if (!others.isEmpty()) {
            queue.waiting.addFirst(join(others));
        }
    }
}
