// SPDX-License-Identifier: Apache-2.0
package io.varve.node.debug;

import io.varve.storage.SegmentDump;
import io.varve.storage.directory.DirectoryDump;
import io.varve.storage.file.RealFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** Reads the intact batches of a segment file, or of all segments in a partition's directory. <i>Confined to one thread.</i> */
final class SegmentFiles implements RecordDump.Source {
    private final Path path;
    private long damagedBatches;

    SegmentFiles(Path path) {
        this.path = path;
    }

    /** Returns the number of batches that the last complete {@link #read} skipped. */
    long damagedBatches() {
        return damagedBatches;
    }

    @Override
    public void read(DirectoryDump.Visitor visitor) throws IOException {
        AtomicLong damaged = new AtomicLong();
        for (Path segment : Files.isDirectory(path) ? RecordDump.segments(path) : List.of(path)) {
            try (FileChannel file = FileChannel.open(segment)) {
                SegmentDump.read(new RealFiles(), segment, batch -> {
                    if (batch.problem().isEmpty()) {
                        visit(file, batch, visitor);
                    } else if (DumpedBatch.of(batch).damaged()) {
                        damaged.incrementAndGet();
                    }
                });
            } catch (UncheckedIOException e) {
                throw e.getCause();
            }
        }
        damagedBatches = damaged.get();
    }

    private static void visit(FileChannel file, SegmentDump.Batch batch, DirectoryDump.Visitor visitor) {
        try {
            ByteBuffer whole = ByteBuffer.allocate((int) batch.sizeBytes());
            while (whole.hasRemaining() && file.read(whole, batch.position() + whole.position()) > 0) {
                continue;
            }
            visitor.visit(whole.flip());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
