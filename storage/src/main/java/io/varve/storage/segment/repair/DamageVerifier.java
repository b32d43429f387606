// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.repair;

import io.varve.storage.Damage;
import io.varve.storage.IoPool.Step;
import io.varve.storage.LogException;
import io.varve.storage.segment.ColdReads;
import io.varve.storage.segment.LogState;
import io.varve.storage.segment.LogWriter;
import io.varve.storage.segment.ProducerSnapshots;
import io.varve.storage.segment.Segment;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Confirms the damage that a reader suspects. A reader that races with a truncation or another change can see invalid bytes in an intact
 * log, so the batch is read again, serialized with all changes. If it is still invalid, it becomes a hole (H1) and the listener is notified.
 *
 * <p>{@link #suspect} is <i>thread-safe</i>. The other methods are <i>confined to the log's I/O task</i>.
 */
public final class DamageVerifier {
    private static final Logger LOG = LoggerFactory.getLogger(DamageVerifier.class);

    private final LogState state;
    private final LogWriter writer;
    private final ColdReads reads;
    private final Set<Long> pending = ConcurrentHashMap.newKeySet();

    public DamageVerifier(LogState state, LogWriter writer, ColdReads reads) {
        this.state = state;
        this.writer = writer;
        this.reads = reads;
    }

    /** Schedules a check of the batch that contains {@code offset}, unless it is in a known hole. */
    public void suspect(long suspected) {
        // A damaged header among deleted records matters if it hides the first batch that is not deleted.
        long offset = Math.max(suspected, state.offsets.start());
        boolean isNew = state.health.isReadable() && state.holes.at(offset) == null;
        if (isNew && pending.size() < LogHoles.MAX && pending.add(offset)) {
            var unused = writer.submitAction(Step.CHANGE, () -> {
                pending.remove(offset);
                examine(offset);
            });
        }
    }

    /** Examines the stored holes, and what recovery has noticed. */
    public void examineRecovered(List<Long> suspects) throws IOException {
        List<Long> stored = state.holes.load();
        suspects.forEach(this::examine);
        stored.forEach(this::examine);
        if (!stored.isEmpty()) {
            state.holes.store();
        }
    }

    void examine(long suspected) {
        long offset = Math.max(suspected, state.offsets.start());
        if (!state.health.isReadable() || offset >= state.offsets.writtenEnd() || state.holes.at(offset) != null) {
            return;
        }
        try {
            Segment segment = reads.segmentOf(offset);
            try (HoleSearch search = new HoleSearch(state, segment)) {
                search.seek(offset);
                record(segment, search, offset, null);
            }
        } catch (IOException e) {
            LOG.warn("log {}: could not check offset {} again for damage: {}", state.id, offset, e.getMessage());
        }
    }

    /** Verifies the offsets of a gap again, and keeps what is still unreadable. */
    void rescan(Gap gap) throws IOException {
        try (HoleSearch search = new HoleSearch(state, gap.segment())) {
            search.seek(gap.baseOffset(), gap.position());
            record(gap.segment(), search, gap.endOffset() - 1, gap);
        }
    }

    private void record(Segment segment, HoleSearch search, long lastOffset, @Nullable Gap within) throws IOException {
        long from = search.offset();
        List<Gap> found = search.scanPast(lastOffset, within);
        List<Gap> added = found.stream()
                .filter(gap -> gap.endOffset() > state.offsets.start())
                .filter(gap -> state.holes.at(gap.endOffset() - 1) == null)
                .filter(gap -> within == null || gap.endOffset() > within.endOffset())
                .toList();
        if (search.offset() == segment.endOffset() && search.position() < segment.sizeBytes()) {
            // H9: recovery has sealed it at its recovery point, so the rest is not part of the log.
            segment.publish(segment.endOffset(), search.position(), segment.newestTimestamp());
        }
        state.holes.replace(from, search.offset(), found);
        if (found.isEmpty()) {
            segment.closeIfUnused(); // The readers' handle may belong to a file that has been replaced.
        }
        if (!found.isEmpty() && !state.home.files().exists(state.directory)) { // H10: no patch could be written.
            writer.fail("reading", new NoSuchFileException(state.directory.toString()));
        }
        sealHoles();
        for (Gap gap : added) {
            long offset = Math.max(gap.baseOffset(), state.offsets.start());
            LOG.error("log {}: offsets {} to {} are damaged: {}", state.id, offset, gap.endOffset() - 1, gap.detail());
            report(new Damage(offset, gap.detail()));
        }
    }

    /** H3: rolls an active segment that has a hole, so that no recovery takes the hole for a torn end. */
    public void sealHoles() {
        Segment last = state.segments().last();
        if (last != null && state.health.isUsable() && !state.holes.in(last).isEmpty()) {
            try {
                writer.roll();
            } catch (LogException e) {
                writer.fail("sealing a hole", e); // also on a full disk, because no batch may follow the hole
            }
        }
    }

    /** Records whether the producer snapshot at the log start offset is damaged. */
    void examineStartSnapshot(ProducerSnapshots producers) throws IOException {
        Damage damage = state.health.isReadable() ? producers.damageAtStart().orElse(null) : null;
        if (state.holes.setStartSnapshot(damage) && damage != null) {
            LOG.error("log {}: {}", state.id, damage.detail());
            report(damage);
        }
    }

    /** Schedules {@link #examineStartSnapshot}. Any thread may call it. */
    void suspectStartSnapshot(ProducerSnapshots producers) {
        var unused = writer.submitAction(Step.CHANGE, () -> examineStartSnapshot(producers));
    }

    /** Schedules {@code CompactionFile.restoreIfMissing}. Any thread may call it. */
    void suspectCompactionFile() {
        var unused = writer.submitAction(Step.CHANGE, state.compaction::restoreIfMissing);
    }

    private void report(Damage confirmed) {
        state.health.found(confirmed);
        writer.notifyListener(listener -> listener.onDamageFound(confirmed));
    }
}
