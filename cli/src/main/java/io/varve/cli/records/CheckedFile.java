// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Parses a file to its end before it returns the first record, so that a refused file can be corrected and sent again without duplicates. The
 * records wait in a spool file, which has no name and only its owner may read. If they do not fit there, the input is parsed again. Input that
 * can be read only once is not checked. Confined to one thread.
 */
final class CheckedFile implements RecordSource {
    /** The temporary directory may be in memory. */
    static final int MAX_SPOOL_BYTES = 512 << 20;

    private static final int BUFFER_BYTES = 64 << 10;
    /** In the spool, this line number marks a notice. */
    private static final long NOTICE = 0;

    private final RecordInput input;
    private final Parser parser;
    private final Consumer<String> notices;
    private @Nullable RecordSource source;
    private @Nullable FileChannel spool;
    /** Null unless the spool has everything so far. */
    private @Nullable CodedOutputStream out;

    private long maxBytes;

    /** Its records have only a line, a value and perhaps a key. */
    interface Parser {
        RecordSource parse(InputStream stream, Consumer<String> notices) throws IOException;
    }

    CheckedFile(RecordInput input, Parser parser, Consumer<String> notices, int maxSpoolBytes) {
        this.input = input;
        this.parser = parser;
        this.notices = notices;
        this.maxBytes = maxSpoolBytes;
    }

    @Override
    public @Nullable InputRecord next() throws IOException {
        if (source == null) {
            RecordSource spooled = input.canReopen() ? check() : null;
            source = spooled != null ? spooled : parser.parse(input.stream(), notices);
        }
        return source.next();
    }

    /** Returns the records, or null if they did not fit. */
    private @Nullable RecordSource check() throws IOException {
        createSpool();
        try (InputStream again = Files.newInputStream(Path.of(input.name()))) {
            RecordSource all = parser.parse(again, notice -> keep(NOTICE, null, notice.getBytes(UTF_8)));
            for (InputRecord next = all.next(); next != null; next = all.next()) {
                keep(next.line(), next.key(), Objects.requireNonNull(next.value()));
            }
        }
        try {
            if (out != null && spool != null) {
                out.flush();
                var in = CodedInputStream.newInstance(Channels.newInputStream(spool.position(0)), BUFFER_BYTES);
                return () -> read(in);
            }
        } catch (IOException e) {
            close();
        }
        return null;
    }

    private void createSpool() {
        try {
            Path directory = Path.of(System.getProperty("java.io.tmpdir"));
            // A node may share the disk, so most of the free space stays free.
            maxBytes = Math.min(maxBytes, directory.toFile().getUsableSpace() / 4);
            if (input.sizeBytes() <= maxBytes) {
                spool = FileChannel.open(Files.createTempFile(directory, "varve-", null), READ, WRITE, DELETE_ON_CLOSE);
                out = CodedOutputStream.newInstance(Channels.newOutputStream(spool), BUFFER_BYTES);
            }
        } catch (IOException e) {
            // The spool only saves time.
        }
    }

    private void keep(long line, byte @Nullable [] key, byte[] value) {
        if (out == null) {
            return;
        }
        if (out.getTotalBytesWritten() + Reading.length(key) + value.length > maxBytes) {
            close();
            return;
        }
        try {
            out.writeUInt64NoTag(line);
            out.writeBoolNoTag(key != null);
            if (key != null) {
                out.writeByteArrayNoTag(key);
            }
            out.writeByteArrayNoTag(value);
        } catch (IOException e) {
            close();
        }
    }

    private @Nullable InputRecord read(CodedInputStream in) throws IOException {
        while (!in.isAtEnd()) {
            long line = in.readUInt64();
            byte[] key = in.readBool() ? in.readByteArray() : null;
            byte[] value = in.readByteArray();
            if (line != NOTICE) {
                return InputRecord.ofLine(line, key, value);
            }
            notices.accept(new String(value, UTF_8));
        }
        return null;
    }

    /** Discards the spool. */
    @Override
    public void close() {
        out = null;
        try {
            if (spool != null) {
                spool.close();
            }
        } catch (IOException e) {
            // Its content is no longer needed.
        }
    }
}
