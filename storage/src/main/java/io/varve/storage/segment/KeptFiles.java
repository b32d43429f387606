// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.storage.file.FileStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * The files in a log's directory that have batches but are not segments. They may have the last intact copy of a batch, so they are donors (H5),
 * and are deleted like a replaced log (H10).
 *
 * <p>Any thread may call {@link #areDeletable}. The other methods are <i>confined to recovery and the log's I/O task</i>.
 */
final class KeptFiles {
    static final List<String> SUFFIXES = List.of(SegmentNames.UNREADABLE, SegmentNames.SALVAGED);

    private final LogState state;
    private volatile boolean exist; // volatile: read by any thread, which thus need not list the directory

    KeptFiles(LogState state) {
        this.state = state;
    }

    static boolean isKept(String name) {
        return SUFFIXES.stream()
                .anyMatch(suffix -> SegmentNames.keptOffset(name, suffix).isPresent());
    }

    /** Notes that recovery has found such a file. */
    void found() {
        exist = true;
    }

    /** Works like {@link #moveAside}, unless an earlier file of this segment is kept. A repair that keeps failing thus cannot fill the disk. */
    void keep(Segment segment) throws IOException {
        if (!state.home.files().exists(path(segment.baseOffset(), SegmentNames.UNREADABLE))) {
            moveAside(segment);
        }
    }

    /** Moves a segment's file to a name that no reader uses, unless the file is missing. */
    void moveAside(Segment segment) throws IOException {
        FileStore files = state.home.files();
        if (files.exists(segment.path())) {
            exist = true;
            files.rename(segment.path(), unusedPath(segment.baseOffset(), SegmentNames.UNREADABLE));
        }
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
