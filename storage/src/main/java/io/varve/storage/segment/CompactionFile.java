// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.storage.file.FileStore;
import io.varve.storage.file.SmallFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code compaction} of a log: its {@link CompactionMark}. A log without one was never compacted.
 *
 * <p><i>thread-safe</i>
 */
final class CompactionFile {
    static final String NAME = "compaction";

    private static final Logger LOG = LoggerFactory.getLogger(CompactionFile.class);
    private static final long MAGIC = 0x5652_5643_4f4d_5031L; // VRVCOMP1

    private final LogState state;
    private volatile CompactionMark mark = CompactionMark.NONE; // volatile: changed under this, read by anybody

    CompactionFile(LogState state) {
        this.state = state;
    }

    /** Made when it is needed: most logs have no such file. */
    private Path path() {
        return state.directory.resolve(NAME);
    }

    static boolean isIntact(FileStore files, Path path) throws IOException {
        return SmallFile.read(files, path, MAGIC).isPresent();
    }

    CompactionMark mark() {
        return mark;
    }

    /** Reads it when the log was recovered. A damaged one means a whole pass again, and that any tombstone may be missing. */
    synchronized void load() throws IOException {
        FileStore files = state.home.files();
        Path path = path();
        if (!files.exists(path)) {
            mark = CompactionMark.NONE;
            return;
        }
        Optional<ByteBuffer> content = SmallFile.read(files, path, MAGIC);
        if (content.isPresent()) {
            mark = CompactionMark.of(content.get()).truncatedTo(state.offsets.writtenEnd());
        } else {
            mark = CompactionMark.NONE.withHorizon(state.offsets.writtenEnd());
            LOG.warn(
                    "log {}: {} is damaged; a follower whose log ends below offset {} will be reset, and the"
                            + " next compaction pass covers the whole log",
                    state.id,
                    path,
                    state.offsets.writtenEnd());
        }
    }

    /** Tombstones below {@code horizon} may be missing. Durable before anybody reads a log that lacks them. */
    synchronized void raiseHorizon(long horizon) throws IOException {
        if (horizon > mark.tombstoneHorizon()) {
            store(mark.withHorizon(horizon));
        }
    }

    /** Returns false, and notes nothing, if the log was cut or began anew since there were {@code cuts}: what the pass found out is not true any more. */
    synchronized boolean recordPass(int truncationStamp, CompactionMark.Pass pass, long firstTombstone, long retentionMillis)
            throws IOException {
        if (truncationStamp != state.offsets.truncationStamp()) {
            return false;
        }
        store(mark.after(pass, firstTombstone, retentionMillis));
        return true;
    }

    /** Before the log is cut there: recovery, too, must not take what comes then for compacted. */
    synchronized void truncateTo(long endOffset) throws IOException {
        CompactionMark truncated = mark.truncatedTo(endOffset);
        if (truncated != mark) {
            store(truncated);
        }
    }

    /** The log begins anew, and its files are gone. */
    synchronized void clear() {
        mark = CompactionMark.NONE;
    }

    private void store(CompactionMark next) throws IOException {
        SmallFile.replace(state.home.files(), path(), MAGIC, next.bytes());
        mark = next;
    }
}
