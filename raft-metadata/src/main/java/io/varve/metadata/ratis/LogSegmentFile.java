// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;

/**
 * A segment of the Raft log, as its file name describes it. <i>Immutable.</i>
 *
 * @param last the index of its last entry, or {@link #OPEN}
 */
record LogSegmentFile(Path file, long first, long last) {
    static final long OPEN = -1;

    private static final Pattern CLOSED_NAME = Pattern.compile("log_(\\d+)-(\\d+)");
    private static final Pattern OPEN_NAME = Pattern.compile("log_inprogress_(\\d+)");

    /** Lists the segments in a directory in log order. */
    static List<LogSegmentFile> in(Path directory) throws IOException {
        var segments = new ArrayList<LogSegmentFile>();
        try (var entries = Files.list(directory)) {
            for (var file : entries.toList()) {
                var name = file.getFileName().toString();
                var closed = CLOSED_NAME.matcher(name);
                var open = OPEN_NAME.matcher(name);
                if (closed.matches()) {
                    segments.add(
                            new LogSegmentFile(file, Long.parseLong(closed.group(1)), Long.parseLong(closed.group(2))));
                } else if (open.matches()) {
                    segments.add(new LogSegmentFile(file, Long.parseLong(open.group(1)), OPEN));
                }
            }
        }
        segments.sort(Comparator.comparingLong(LogSegmentFile::first));
        return segments;
    }

    boolean isOpen() {
        return last == OPEN;
    }

    /** Renames the file to a closed segment that ends before {@code next}. */
    void close(long next) throws IOException {
        Files.move(file, file.resolveSibling("log_" + first + "-" + (next - 1)));
    }

    void cut(long length) throws IOException {
        try (var channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.truncate(length);
        }
    }

    void delete() throws IOException {
        Files.delete(file);
    }

    /**
     * Flushes the file, whose contents a killed process may have left only in the page cache. An open segment is written again first, because
     * Linux marks pages as clean when their flush fails.
     */
    void force() throws IOException {
        try (var channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            ByteBuffer bytes = ByteBuffer.wrap(isOpen() ? Files.readAllBytes(file) : new byte[0]);
            while (bytes.hasRemaining()) {
                channel.write(bytes);
            }
            channel.force(true);
        }
    }
}
