// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.file;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.varve.storage.file.FileStore.Mode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/**
 * A file that is replaced atomically, so that it has either the old or the new content at any moment, even after a power loss (P35). A
 * replacement is durable when the call returns. There are three formats, each with a CRC32C. The text formats write it as eight hexadecimal
 * digits.
 *
 * <ul>
 *   <li>Line: {@code TEXT CRC} and a newline.
 *   <li>Properties: {@code version=1}, lines of {@code key=value}, and {@code crc32c=CRC} of all preceding lines.
 *   <li>Binary, as follows.
 * </ul>
 *
 * <pre>
 * 0   magic    int64   the file's type and version
 * 8   length   int32   of the content
 * 12  crc      uint32  of the preceding fields and the content
 * 16  content
 * </pre>
 */
public final class SmallFile {
    private static final int LENGTH_AT = Long.BYTES;
    private static final int CRC_AT = LENGTH_AT + Integer.BYTES;
    private static final int CONTENT_AT = CRC_AT + Integer.BYTES;
    /** The JDK copies each read or write of a heap buffer through a direct buffer of the same size, and a producer snapshot can be large. */
    private static final int PIECE_BYTES = 256 << 10;

    private static final String VERSION = "1";
    private static final String CRC_KEY = "crc32c=";

    /** A properties file cannot be trusted. The message says why, without the path. */
    public static final class DamagedException extends IOException {
        private static final long serialVersionUID = 1;

        DamagedException(String why) {
            super(why);
        }
    }

    private SmallFile() {}

    /** Writes the binary format. */
    public static void replace(FileStore files, Path path, long magic, ByteBuffer content) throws IOException {
        ByteBuffer rest = content.duplicate();
        int firstBytes = Math.min(rest.remaining(), PIECE_BYTES);
        ByteBuffer first =
                ByteBuffer.allocate(CONTENT_AT + firstBytes).putLong(magic).putInt(rest.remaining());
        CRC32C crc = new CRC32C();
        crc.update(first.array(), 0, CRC_AT);
        crc.update(content.duplicate());
        first.putInt((int) crc.getValue()).put(take(rest, firstBytes)).flip();
        replace(files, path, first, rest);
    }

    /** Writes the binary format. After a failure it deletes the temporary file, which would keep the last space of a full disk. */
    public static void replaceOrDiscard(FileStore files, Path path, long magic, ByteBuffer content) throws IOException {
        try {
            replace(files, path, magic, content);
        } catch (IOException e) {
            try {
                files.delete(temporary(path));
            } catch (IOException deleteFailure) {
                e.addSuppressed(deleteFailure);
            }
            throw e;
        }
    }

    private static Path temporary(Path path) {
        return path.resolveSibling(path.getFileName() + ".tmp");
    }

    /** Writes these bytes to a temporary file, flushes it, renames it over the old one, and flushes the directory. */
    public static void replaceRaw(FileStore files, Path path, ByteBuffer bytes) throws IOException {
        replace(files, path, bytes, ByteBuffer.allocate(0));
    }

    private static ByteBuffer take(ByteBuffer from, int bytes) {
        ByteBuffer piece = from.slice(from.position(), bytes);
        from.position(from.position() + bytes);
        return piece;
    }

    private static void replace(FileStore files, Path path, ByteBuffer first, ByteBuffer rest) throws IOException {
        Path temporary = temporary(path);
        try (StoreFile file = files.open(temporary, Mode.REPLACE)) {
            long at = first.remaining();
            file.writeFully(first, 0);
            for (; rest.hasRemaining(); at += PIECE_BYTES) {
                file.writeFully(take(rest, Math.min(rest.remaining(), PIECE_BYTES)), at);
            }
            file.force();
        }
        files.rename(temporary, path);
        Path parent = path.getParent();
        if (parent != null) {
            files.forceDirectory(parent);
        }
    }

    /** Returns the content of a binary file, or empty if the file is absent, damaged or of another type. */
    public static Optional<ByteBuffer> read(FileStore files, Path path, long magic) throws IOException {
        if (!files.exists(path)) {
            return Optional.empty();
        }
        return content(readRaw(files, path), magic);
    }

    /** Works like {@link #read}, but a file with a lasting I/O error counts as damaged (H1). */
    public static Optional<ByteBuffer> readTolerantly(FileStore files, Path path, long magic) throws IOException {
        if (!files.exists(path)) {
            return Optional.empty();
        }
        try (StoreFile file = TolerantFile.open(files, path)) {
            return content(readAll(file), magic);
        }
    }

    private static Optional<ByteBuffer> content(ByteBuffer bytes, long magic) {
        boolean whole = bytes.limit() >= CONTENT_AT
                && bytes.getLong(0) == magic
                && bytes.getInt(LENGTH_AT) == bytes.limit() - CONTENT_AT
                && bytes.getInt(CRC_AT) == crc(bytes);
        return whole ? Optional.of(bytes.position(CONTENT_AT).slice()) : Optional.empty();
    }

    /** Returns all bytes of the file. */
    public static ByteBuffer readRaw(FileStore files, Path path) throws IOException {
        try (StoreFile file = files.open(path, Mode.READ)) {
            return readAll(file);
        }
    }

    private static ByteBuffer readAll(StoreFile file) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(Math.toIntExact(file.size()));
        int read;
        do {
            int at = bytes.position();
            read = file.read(bytes.limit(at + Math.min(bytes.capacity() - at, PIECE_BYTES)), at);
        } while (read == PIECE_BYTES);
        return bytes.flip();
    }

    public static void replaceLine(FileStore files, Path path, String text) throws IOException {
        replaceRaw(files, path, UTF_8.encode(text + " " + crc(text) + "\n"));
    }

    /** Returns the text of a line file, or empty if the file is absent or damaged. */
    public static Optional<String> readLine(FileStore files, Path path) throws IOException {
        String line = files.exists(path)
                ? UTF_8.decode(readRaw(files, path)).toString().strip()
                : "";
        String text = line.substring(0, Math.max(0, line.lastIndexOf(' ')));
        return line.equals(text + " " + crc(text)) ? Optional.of(text) : Optional.empty();
    }

    /** Writes the values in the map's order. */
    public static void replaceProperties(FileStore files, Path path, Map<String, String> values) throws IOException {
        StringBuilder lines = new StringBuilder("version=" + VERSION + "\n");
        values.forEach((key, value) -> lines.append(key + "=" + value + "\n"));
        replaceRaw(files, path, UTF_8.encode(lines + CRC_KEY + crc(lines.toString()) + "\n"));
    }

    /**
     * Returns the values of a properties file, or empty if the file is absent.
     *
     * @throws DamagedException if its CRC is wrong or its version is unknown
     */
    public static Optional<Map<String, String>> readProperties(FileStore files, Path path) throws IOException {
        if (!files.exists(path)) {
            return Optional.empty();
        }
        String text = UTF_8.decode(readRaw(files, path)).toString();
        String lines = text.substring(0, Math.max(0, text.lastIndexOf(CRC_KEY)));
        if (!text.equals(lines + CRC_KEY + crc(lines) + "\n")) {
            throw new DamagedException("its CRC does not match");
        }
        Map<String, String> values = new TreeMap<>();
        lines.lines().forEach(line -> {
            int equals = line.indexOf('=');
            values.put(line.substring(0, Math.max(equals, 0)), line.substring(equals + 1));
        });
        if (!VERSION.equals(values.remove("version"))) {
            throw new DamagedException(
                    "its version is not " + VERSION + ", the only version that this release supports");
        }
        return Optional.of(values);
    }

    private static String crc(String text) {
        CRC32C crc = new CRC32C();
        crc.update(text.getBytes(UTF_8));
        return HexFormat.of().toHexDigits((int) crc.getValue());
    }

    private static int crc(ByteBuffer bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes.array(), 0, CRC_AT);
        crc.update(bytes.array(), CONTENT_AT, bytes.capacity() - CONTENT_AT);
        return (int) crc.getValue();
    }
}
