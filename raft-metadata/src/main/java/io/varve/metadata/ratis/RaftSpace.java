// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import io.varve.metadata.ratis.RaftStartException.Kind;
import io.varve.record.Sizes;
import io.varve.storage.file.FullDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.ratis.util.AtomicFileOutputStream;
import org.apache.ratis.util.FileUtils;
import org.jspecify.annotations.Nullable;

/** Decides whether a voter can write to its Raft directory. Stateless. */
public final class RaftSpace {
    private static final String PROBE = "probe";

    private RaftSpace() {}

    static void require(Path directory, long minBytes) throws IOException {
        long free = RaftFiles.freeBytes(directory);
        if (free < minBytes) {
            throw new RaftStartException(
                    Kind.DISK_FULL,
                    "the disk of the Raft directory " + directory + " has " + Sizes.of(free, minBytes) + " free, but "
                            + Sizes.of(minBytes, free) + " are needed",
                    "free up space on that disk");
        }
    }

    /**
     * Throws unless the directory of a stopped voter takes the largest entry. The free space alone shows neither a quota nor a read-only disk.
     *
     * @throws RaftStartException if it has less free space than a voter needs to start
     */
    public static void probe(Path directory, RaftIdentity identity) throws IOException {
        // A snapshot that did not fit may have taken the last bytes itself.
        FileUtils.deleteFully(RaftDirectory.group(directory, identity).resolve(MetaSnapshots.RECEIVING));
        require(directory, RaftSettings.Tuning.DEFAULT.freeSpaceMinBytes());
        AtomicFileOutputStream.replace(directory.resolve(PROBE).toFile(), new byte[RatisProperties.MAX_ENTRY_BYTES]);
        Files.delete(directory.resolve(PROBE));
    }

    /** Returns whether a lack of space has caused the failure. */
    public static boolean isCauseOf(@Nullable Throwable failure) {
        return causes(failure)
                .anyMatch(cause -> cause instanceof IOException io
                        ? FullDisk.isCauseOf(io)
                        : cause instanceof RaftStartException known && known.kind() == Kind.DISK_FULL);
    }

    /** Returns the operating system's words, which Ratis wraps in its own exceptions. */
    public static String rootMessage(Throwable failure) {
        return String.valueOf(
                causes(failure).reduce(failure, (outer, inner) -> inner).getMessage());
    }

    private static Stream<Throwable> causes(@Nullable Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause);
    }
}
