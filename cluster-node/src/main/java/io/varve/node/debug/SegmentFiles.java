// SPDX-License-Identifier: Apache-2.0
package io.varve.node.debug;

import io.varve.record.BatchHeader;
import io.varve.storage.directory.LogCopy;
import io.varve.storage.file.RealFiles;
import io.varve.storage.segment.repair.SegmentSalvage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Reads the intact batches of a segment file, or of all segments in a partition's directory. <i>Confined to one thread.</i> */
final class SegmentFiles implements RecordDump.Source {
    private final Path path;
    private long damagedBatches;
    private List<String> gaps = List.of();

    SegmentFiles(Path path) {
        this.path = path;
    }

    /** Returns the number of batches that the last complete {@link #read} skipped. */
    long damagedBatches() {
        return damagedBatches;
    }

    /** Describes the offsets that the last complete {@link #read} lacked between intact batches. */
    List<String> gaps() {
        return gaps;
    }

    @Override
    public void read(LogCopy.Visitor visitor) throws IOException {
        var pass = new SegmentSalvage.Listener() {
            final List<String> lacking = new ArrayList<>();
            long nextOffset = -1;
            long damaged;
            long endOffset; // H9: a segment that was sealed at the recovery point can have batches beyond it.

            @Override
            public void intact(long position, ByteBuffer batch, boolean isCorrected) throws IOException {
                long base = BatchHeader.baseOffset(batch, 0);
                if (base >= endOffset) {
                    return;
                }
                if (nextOffset >= 0 && base > nextOffset) {
                    lacking.add("offsets " + nextOffset + " to " + (base - 1) + " could not be read from " + path);
                }
                nextOffset = BatchHeader.nextOffset(batch, 0);
                visitor.visit(batch);
            }

            @Override
            public void damaged(long offset, int crc) {
                nextOffset = nextOffset < 0 ? offset : nextOffset;
                damaged++;
            }
        };
        List<Path> segments = Files.isDirectory(path) ? RecordDump.segments(path) : List.of(path);
        for (int i = 0; i < segments.size(); i++) {
            pass.endOffset = i + 1 < segments.size()
                    ? SegmentSalvage.baseOffset(segments.get(i + 1)).orElse(Long.MAX_VALUE)
                    : Long.MAX_VALUE;
            SegmentSalvage.read(new RealFiles(), segments.get(i), pass);
        }
        damagedBatches = pass.damaged;
        gaps = pass.lacking;
    }
}
