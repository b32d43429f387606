// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.repair;

import io.varve.storage.Damage;
import io.varve.storage.Hole;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.SmallFile;
import io.varve.storage.segment.IndexEntry;
import io.varve.storage.segment.LogState;
import io.varve.storage.segment.Segment;
import io.varve.storage.segment.SegmentIndex;
import io.varve.storage.segment.Segments;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The known holes of a log (H1). Reads do not consult them, and fail only at a batch that is really invalid. The file {@code holes} lists their
 * first offsets, which the next start examines again.
 *
 * <p>Any thread may read them. Only the log's I/O task changes them.
 */
public final class LogHoles {
    static final String NAME = "holes";

    /** Further holes are recorded when a read or the scrub reaches them after these were repaired. */
    static final int MAX = 1000;

    private static final Logger LOG = LoggerFactory.getLogger(LogHoles.class);
    private static final long MAGIC = 0x5652_5648_4f4c_4531L; // VRVHOLE1

    private final LogState state;
    private volatile List<Gap> gaps = List.of();
    private volatile @Nullable Damage startSnapshot;

    public LogHoles(LogState state) {
        this.state = state;
    }

    /** Returns the gaps in offset order, without those that retention, a reset or compaction has removed. */
    public List<Gap> gaps() {
        List<Gap> known = gaps;
        return known.isEmpty() ? known : known.stream().filter(this::isCurrent).toList();
    }

    private boolean isCurrent(Gap gap) {
        return gap.endOffset() > state.offsets.start() && isInLog(gap);
    }

    private boolean isInLog(Gap gap) {
        Segments segments = state.segments();
        int index = segments.floorIndex(gap.baseOffset());
        return index >= 0 && segments.all().get(index) == gap.segment();
    }

    /** Returns the end of the last gap between the entry and the offset, which no walk could pass, or else the entry. It may be among deleted records. */
    public IndexEntry after(Segment segment, IndexEntry entry, long offset) {
        IndexEntry from = entry;
        for (Gap gap : gaps) {
            if (gap.segment() == segment && gap.endOffset() > from.offset() && gap.endOffset() <= offset) {
                from = new IndexEntry(gap.endOffset(), (int) gap.endPosition(), SegmentIndex.NO_TIMESTAMP);
            }
        }
        return from;
    }

    @Nullable
    public Gap at(long offset) {
        for (Gap gap : gaps) {
            if (gap.baseOffset() <= offset && offset < gap.endOffset() && isCurrent(gap)) {
                return gap;
            }
        }
        return null;
    }

    public List<Gap> in(Segment segment) {
        return gaps().stream().filter(gap -> gap.segment() == segment).toList();
    }

    public List<Hole> list() {
        Damage snapshot = startSnapshot;
        if ((gaps.isEmpty() && snapshot == null) || !state.health.isReadable()) {
            return List.of();
        }
        long start = state.offsets.start();
        List<Hole> holes = new ArrayList<>();
        if (snapshot != null && snapshot.offset() == start) {
            holes.add(new Hole(start, start, snapshot.detail()));
        }
        gaps().forEach(gap -> holes.add(new Hole(Math.max(start, gap.baseOffset()), gap.endOffset(), gap.detail())));
        return holes;
    }

    /** Sets the damage of the producer snapshot at the log start offset, and returns whether it is new. */
    public boolean setStartSnapshot(@Nullable Damage damage) {
        Damage before = startSnapshot;
        startSnapshot = damage;
        return damage != null && !damage.equals(before);
    }

    /** Replaces the gaps that overlap these offsets. */
    void replace(long fromOffset, long endOffset, List<Gap> found) {
        List<Gap> next = new ArrayList<>(gaps);
        next.removeIf(gap -> gap.baseOffset() < endOffset && gap.endOffset() > fromOffset);
        next.addAll(found);
        next.removeIf(gap -> !isInLog(gap));
        next.sort(Comparator.comparingLong(Gap::baseOffset));
        List<Gap> kept = List.copyOf(next.subList(0, Math.min(MAX, next.size())));
        if (!kept.equals(gaps)) {
            gaps = kept;
            store();
        }
    }

    /** Follows a truncation, after which the log ends at this offset and file position. */
    public void truncateTo(long offset, long position) {
        Gap cut = at(offset - 1);
        if (cut == null) {
            replace(offset, Long.MAX_VALUE, List.of());
        } else {
            Gap rest = new Gap(
                    cut.segment(),
                    cut.baseOffset(),
                    cut.position(),
                    offset,
                    position,
                    cut.needsNewFile(),
                    cut.detail());
            replace(cut.baseOffset(), Long.MAX_VALUE, List.of(rest));
        }
    }

    /** Returns the stored offsets. If their file is damaged, reads and the scrub find the holes again. */
    List<Long> load() throws IOException {
        List<Long> offsets = new ArrayList<>();
        SmallFile.readTolerantly(state.home.files(), state.directory.resolve(NAME), MAGIC)
                .ifPresent(bytes -> {
                    while (bytes.remaining() >= Long.BYTES) {
                        offsets.add(bytes.getLong());
                    }
                });
        return offsets;
    }

    void store() {
        FileStore files = state.home.files();
        List<Gap> known = gaps;
        ByteBuffer bytes = ByteBuffer.allocate(known.size() * Long.BYTES);
        known.forEach(gap -> bytes.putLong(gap.baseOffset()));
        try {
            if (known.isEmpty()) {
                files.delete(state.directory.resolve(NAME));
            } else {
                SmallFile.replaceOrDiscard(files, state.directory.resolve(NAME), MAGIC, bytes.flip());
            }
        } catch (IOException e) {
            LOG.warn("log {}: could not store its holes, which a restart must find again: {}", state.id, e.toString());
        }
    }
}
