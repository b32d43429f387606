// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.repair;

import io.varve.record.BatchHeader;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.StoreFile;
import io.varve.storage.file.TolerantFile;
import io.varve.storage.segment.FlushFailedException;
import io.varve.storage.segment.HeaderWalk;
import io.varve.storage.segment.LogState;
import io.varve.storage.segment.Segment;
import io.varve.storage.segment.SegmentNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/**
 * The files in a log's directory that have batches but are not segments. They may have the last intact copy of a batch, so they are donors (H5),
 * and are deleted like a replaced log (H10).
 *
 * <p>Any thread may call {@link #areDeletable}. The other methods are <i>confined to recovery and the log's I/O task</i>.
 */
public final class KeptFiles {
    static final List<String> SUFFIXES = List.of(SegmentNames.UNREADABLE, SegmentNames.SALVAGED, SegmentNames.TAIL);

    private static final int COPY_BYTES = 64 << 10;

    private final LogState state;
    private volatile boolean exist; // volatile: read by any thread, which thus need not list the directory

    public KeptFiles(LogState state) {
        this.state = state;
    }

    public static boolean isKept(String name) {
        return SUFFIXES.stream()
                .anyMatch(suffix -> SegmentNames.keptOffset(name, suffix).isPresent());
    }

    /** Notes that recovery has found such a file. */
    public void found() {
        exist = true;
    }

    /** Works like {@link #moveAside}, unless an earlier file of this segment is kept. A repair that keeps failing thus cannot fill the disk. */
    public void keep(Segment segment) throws IOException {
        if (!state.home.files().exists(path(segment.baseOffset(), SegmentNames.UNREADABLE))) {
            moveAside(segment);
        }
    }

    /** Moves a segment's file to a name that no reader uses, unless the file is missing. */
    public void moveAside(Segment segment) throws IOException {
        FileStore files = state.home.files();
        if (files.exists(segment.path())) {
            exist = true;
            files.rename(segment.path(), unusedPath(segment.baseOffset(), SegmentNames.UNREADABLE));
        }
    }

    /** H9: copies the batches from {@code endOffset} on out of a segment that is about to be sealed there. */
    public void copyTail(Segment segment, long endOffset) throws IOException {
        var first = new SegmentSalvage.Listener() {
            long offset = -1;
            long position;

            @Override
            public void intact(long at, ByteBuffer batch, boolean isCorrected) {
                if (offset < 0 && !isCorrected && BatchHeader.baseOffset(batch, 0) >= endOffset) {
                    offset = BatchHeader.baseOffset(batch, 0);
                    position = at;
                }
            }

            @Override
            public void damaged(long damagedOffset, int crc) {}
        };
        SegmentSalvage.read(state.home.files(), segment.path(), first);
        if (first.offset >= 0) {
            copy(segment, first.position, first.offset);
        }
    }

    /** Copies what follows a sealed segment's last batch before a patch cuts it off. Damage may have hidden it from {@link #copyTail}. */
    void copyTailIfMissing(Segment segment, long position) throws IOException {
        if (!state.home.files().exists(path(segment.endOffset(), SegmentNames.TAIL))) {
            copy(segment, position, segment.endOffset());
        }
    }

    /** Durably copies the rest of the file, if a batch with this offset begins at this position. Unreadable blocks become zeros. */
    private void copy(Segment segment, long position, long offset) throws IOException {
        FileStore files = state.home.files();
        Path temporary = path(offset, SegmentNames.TAIL + SegmentNames.TEMPORARY);
        try (StoreFile source = TolerantFile.open(files, segment.path())) {
            long size = source.size();
            if (position >= size || !new HeaderWalk(source, position, size, offset).next()) {
                return;
            }
            try (StoreFile target = files.open(temporary, FileStore.Mode.REPLACE)) {
                ByteBuffer block = ByteBuffer.allocate(COPY_BYTES);
                for (long at = position; at < size; ) {
                    int read = source.read(block.clear(), at);
                    target.writeFully(block.flip(), at - position);
                    at += read > 0 ? read : TolerantFile.BLOCK_BYTES - at % TolerantFile.BLOCK_BYTES;
                }
                FlushFailedException.force(target);
            } catch (FlushFailedException e) {
                throw e;
            } catch (IOException e) {
                files.delete(temporary);
                throw e;
            }
        }
        exist = true;
        files.rename(temporary, unusedPath(offset, SegmentNames.TAIL));
        FlushFailedException.forceDirectory(files, state.directory);
    }

    private Path unusedPath(long baseOffset, String suffix) throws IOException {
        Path path = path(baseOffset, suffix);
        for (int number = 2; state.home.files().exists(path); number++) {
            path = path(baseOffset, "." + number + suffix);
        }
        return path;
    }

    private Path path(long baseOffset, String suffix) {
        return state.directory.resolve(SegmentNames.of(baseOffset, suffix));
    }

    /** Returns whether there are such files, and the log itself has no use for them. */
    boolean areDeletable() {
        return exist && state.health.isReadable() && state.holes.gaps().isEmpty();
    }

    void delete() throws IOException {
        if (!areDeletable()) {
            return;
        }
        FileStore files = state.home.files();
        for (String name : files.list(state.directory)) {
            if (isKept(name)) {
                files.delete(state.directory.resolve(name));
            }
        }
        exist = false;
    }
}
