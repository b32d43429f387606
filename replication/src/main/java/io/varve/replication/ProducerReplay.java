// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.replication.producer.ProducerStates;
import io.varve.storage.LogException;
import io.varve.storage.PartitionLog;
import io.varve.storage.ProducerSnapshot;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Rebuilds the producers' state from the newest snapshot and the batches after it (P41). Blocks on files. */
public final class ProducerReplay {
    private static final Logger LOG = LoggerFactory.getLogger(ProducerReplay.class);

    private ProducerReplay() {}

    /**
     * As of the log's written end.
     *
     * @param checked whether a wrong checksum is to fail it; not for the only copy, which goes on with what it has (P34)
     */
    public static ProducerStates of(PartitionLog log, String partition, long nowMillis, boolean checked)
            throws LogException {
        return upTo(log, partition, Long.MAX_VALUE, nowMillis, checked);
    }

    /** As of {@code endOffset}: a batch that reaches beyond it does not count. */
    static ProducerStates upTo(PartitionLog log, String partition, long endOffset, long nowMillis, boolean checked)
            throws LogException {
        long from = log.logStartOffset();
        ProducerStates states = new ProducerStates();
        Optional<ProducerSnapshot> snapshot = log.producerSnapshot(endOffset);
        if (checked && snapshot.map(ProducerSnapshot::endOffset).orElse(0L) < from) {
            log.checkProducersAtStart();
        }
        if (snapshot.isPresent()) {
            try {
                states = ProducerStates.decode(snapshot.get().state());
                from = snapshot.get().endOffset();
            } catch (IllegalArgumentException e) {
                LOG.warn(
                        "partition {}: replaying the whole log because its producer snapshot is unreadable: {}",
                        partition,
                        e.getMessage());
                states = new ProducerStates();
            }
        }
        if (from < Math.min(endOffset, log.writtenEndOffset())) {
            ProducerStates replayed = states;
            SuspectHeaders doubtful = new SuspectHeaders(from);
            log.replayBatches(from, endOffset, (headers, at) -> {
                if (checked) {
                    doubtful.see(headers, at);
                }
                replayed.replay(headers, at, nowMillis);
            });
            if (checked) {
                doubtful.check(log, Math.min(endOffset, log.writtenEndOffset()));
            }
        }
        return states;
    }
}
