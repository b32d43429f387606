// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.storage.Damage;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.SmallFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The marker file which records that durable data of a log is corrupt (P34). It preserves damage that a read or the scrub found across a
 * restart. It is in the log's directory, so it is moved and deleted with the log.
 */
public final class DamageMark {
    public static final String NAME = "damaged";
    private static final Logger LOG = LoggerFactory.getLogger(DamageMark.class);
    private static final long MAGIC = 0x5652_5644_4d47_4431L; // VRVDMGD1

    private DamageMark() {}

    /** Returns the recorded damage, if any. A marker that cannot be read still marks the log as damaged. */
    public static Optional<Damage> read(FileStore files, Path log) throws IOException {
        Path path = log.resolve(NAME);
        if (!files.exists(path)) {
            return Optional.empty();
        }
        Optional<ByteBuffer> content =
                SmallFile.readTolerantly(files, path, MAGIC).filter(bytes -> bytes.remaining() >= Long.BYTES);
        return Optional.of(content.map(bytes -> new Damage(
                        bytes.getLong(), StandardCharsets.UTF_8.decode(bytes).toString()))
                .orElseGet(() -> new Damage(0, path + " marks the log as damaged, but its details cannot be read")));
    }

    /** Writes the marker if possible. Without it, a second fault such as a lost checkpoint file could hide the damage from the next start. */
    public static void tryWrite(LogState state, Damage damage) {
        try {
            write(state.home.files(), state.directory, damage);
        } catch (IOException e) {
            LOG.warn("log {}: could not be marked as damaged: {}", state.id, e.toString());
        }
    }

    /** Durably writes the marker, unless the log has no directory. */
    static void write(FileStore files, Path log, Damage damage) throws IOException {
        if (files.isDirectory(log)) {
            byte[] detail = damage.detail().getBytes(StandardCharsets.UTF_8);
            ByteBuffer content = ByteBuffer.allocate(Long.BYTES + detail.length)
                    .putLong(damage.offset())
                    .put(detail)
                    .flip();
            SmallFile.replace(files, log.resolve(NAME), MAGIC, content);
        }
    }
}
