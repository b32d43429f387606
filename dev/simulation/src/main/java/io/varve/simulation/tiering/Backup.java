// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.tiering;

import io.varve.proto.tiering.v1.Manifest;
import io.varve.simulation.mirror.Batch;
import io.varve.simulation.mirror.Batch.Kind;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * One version of a manifest with everything that it refers to. <i>Immutable.</i>
 *
 * @param log the partition that uploaded it
 * @param history the batches that it was uploaded from, which may continue above the remote end
 * @param batches the stored batches that end above the log start
 * @param keys the keys of its pages and data objects
 */
record Backup(TierLog log, Manifest manifest, History history, List<Batch> batches, Set<String> keys) {
    long startOffset() {
        return manifest.getLogStartOffset();
    }

    long endOffset() {
        return manifest.getEndOffset();
    }

    /** Returns the last stored batch of each producer whose transaction has no stored marker. */
    Map<Long, Batch> spanning() {
        Map<Long, Batch> open = new TreeMap<>();
        for (Batch batch : batches) {
            if (batch.kind() == Kind.TRANSACTIONAL && !batch.items().isEmpty()) {
                open.put(batch.producerId(), batch);
            } else if (History.isMarker(batch)) {
                open.remove(batch.producerId());
            }
        }
        return open;
    }

    /** Returns the marker's kind that the manifest has for a spanning transaction, or null. */
    @Nullable
    Kind listedOutcome(long producerId) {
        return manifest.getSpanningList().stream()
                .filter(transaction -> transaction.getProducerId() == producerId)
                .map(transaction -> transaction.getCommitted() ? Kind.COMMIT : Kind.ABORT)
                .findFirst()
                .orElse(null);
    }
}
