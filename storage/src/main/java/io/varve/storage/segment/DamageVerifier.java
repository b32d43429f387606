// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.storage.Damage;
import io.varve.storage.IoPool.Step;
import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import io.varve.storage.file.StoreFile;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Confirms the damage that a reader suspects. A reader that races with a truncation or another change can see invalid bytes in an intact
 * log, so the batch is read again, serialized with all changes. If it is still invalid, it is damaged (P34) and the listener is notified.
 * The log stays in service until it is marked as damaged.
 *
 * <p><i>Thread-safe.</i>
 */
final class DamageVerifier {
    private static final Logger LOG = LoggerFactory.getLogger(DamageVerifier.class);

    private final LogState state;
    private final LogWriter writer;
    private final ColdReads reads;
    private final AtomicBoolean checking = new AtomicBoolean();

    DamageVerifier(LogState state, LogWriter writer, ColdReads reads) {
        this.state = state;
        this.writer = writer;
        this.reads = reads;
    }

    /** Schedules a check of the batch that contains {@code offset}, unless a check is pending. A later read finds any other damage again. */
    void suspect(long offset) {
        if (!state.health.isReadable() || !checking.compareAndSet(false, true)) {
            return;
        }
        var unused = writer.submitAction(Step.CHANGE, () -> {
            try {
                verify(offset);
            } finally {
                checking.set(false);
            }
        });
    }

    private void verify(long suspected) {
        // A damaged header among deleted records matters if it hides the first batch that is not deleted.
        long offset = Math.max(suspected, state.offsets.start());
        if (!state.health.isReadable() || offset >= state.offsets.writtenEnd()) {
            return;
        }
        try {
            reads.withSegment(reads.segmentOf(offset), (segment, file) -> damageAt(segment, file, offset))
                    .ifPresent(this::found);
        } catch (LogException e) { // a read error does not prove that the data is corrupt
            LOG.warn("log {}: could not check offset {} again for damage: {}", state.id, offset, e.getMessage());
        }
    }

    private void found(Damage confirmed) {
        LOG.error("log {}: damaged at offset {}: {}", state.id, confirmed.offset(), confirmed.detail());
        state.health.found(confirmed);
        writer.notifyListener(listener -> listener.onDamageFound(confirmed));
    }

    private Optional<Damage> damageAt(Segment segment, StoreFile file, long offset) throws IOException {
        HeaderWalk walk;
        try {
            walk = reads.finder().find(segment, file, offset);
        } catch (LogException e) {
            if (e.kind() != Kind.DAMAGED) {
                throw e;
            }
            return Optional.of(new Damage(offset, String.valueOf(e.getMessage())));
        }
        try (BatchScan scan = new BatchScan(
                file, walk.position(), segment.sizeBytes(), walk.offset(), Integer.MAX_VALUE, state.chain())) {
            return scan.next()
                    ? Optional.empty()
                    : Optional.of(new Damage(
                            scan.offset(), segment.path() + " at byte " + scan.position() + ": " + scan.problem()));
        }
    }
}
