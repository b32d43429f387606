// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.storage.AbortedFiles;
import io.varve.storage.AbortedRange;
import io.varve.storage.LogException;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.SmallFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link AbortedFiles} of a segmented log. It has no state of its own: changes take the lock of the producer snapshots, so that a reset cannot
 * remove the folder in the middle of one. <i>Thread-safe.</i>
 */
public final class LogAbortedFiles implements AbortedFiles {
    private static final Logger LOG = LoggerFactory.getLogger(LogAbortedFiles.class);

    private final LogState state;
    private final ProducerSnapshots producers;
    private final FileStore files;

    public LogAbortedFiles(LogState state, ProducerSnapshots producers) {
        this.state = state;
        this.producers = producers;
        files = state.home.files();
    }

    @Override
    public void write(long startOffset, long endOffset, List<AbortedRange> ranges) throws LogException {
        ByteBuffer bytes = AbortedFileFormat.encode(startOffset, endOffset, ranges);
        try {
            producers.withLock(() -> SmallFile.replaceRaw(files, path(endOffset), bytes)); // P35
        } catch (IOException e) {
            throw failed("writing", e);
        }
    }

    @Override
    public List<Long> endOffsets() throws LogException {
        try {
            return SegmentNames.offsets(files, state.directory, SegmentNames.ABORTED);
        } catch (IOException e) {
            throw failed("listing", e);
        }
    }

    @Override
    public List<AbortedRange> read(long startOffset, long endOffset, long fromOffset, long untilOffset)
            throws LogException {
        try {
            return AbortedFileFormat.read(files, path(endOffset), startOffset, endOffset, fromOffset, untilOffset);
        } catch (IOException e) {
            throw failed("reading", e);
        }
    }

    @Override
    public boolean isIntact(long endOffset) throws LogException {
        try {
            return AbortedFileFormat.isIntact(files, path(endOffset), endOffset);
        } catch (IOException e) {
            throw failed("reading", e);
        }
    }

    @Override
    public void delete(long endOffset) throws LogException {
        try {
            files.delete(path(endOffset));
        } catch (IOException e) {
            throw failed("deleting", e);
        }
    }

    /** Deletes the files whose markers are all below a log start offset that survives a power loss, and the producer snapshots there. */
    void deleteBelowStart() throws IOException {
        producers.deleteBelowStart();
        producers.withLock(() -> {
            for (long endOffset : endOffsets()) {
                if (endOffset <= Math.min(state.offsets.start(), state.offsets.durableStart())) {
                    delete(endOffset);
                }
            }
        });
    }

    /** Deletes the damaged files, which are then rebuilt like missing ones. */
    public void deleteDamaged() throws IOException {
        for (long endOffset : endOffsets()) {
            producers.withLock(() -> {
                if (files.exists(path(endOffset)) && !isIntact(endOffset)) {
                    LOG.warn(
                            "log {}: deleting the damaged file {}; it can be rebuilt from the log",
                            state.id,
                            path(endOffset));
                    delete(endOffset);
                }
            });
        }
    }

    private Path path(long endOffset) {
        return state.directory.resolve(SegmentNames.of(endOffset, SegmentNames.ABORTED));
    }

    private LogException failed(String doing, IOException cause) {
        return LogException.of("log " + state.id + ": " + doing + " aborted ranges", cause);
    }
}
