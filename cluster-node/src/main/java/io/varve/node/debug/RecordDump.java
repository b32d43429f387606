// SPDX-License-Identifier: Apache-2.0
package io.varve.node.debug;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.StreamWriteFeature;
import com.fasterxml.jackson.core.util.MinimalPrettyPrinter;
import io.varve.record.BatchHeader;
import io.varve.record.BatchReader;
import io.varve.record.InvalidBatchException;
import io.varve.record.LogRecord;
import io.varve.record.RecordHeader;
import io.varve.storage.LogException;
import io.varve.storage.LogId;
import io.varve.storage.SegmentDump;
import io.varve.storage.file.RealFiles;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Prints the records in files of a log, one JSON object per line. Only reads. Confined to one thread. */
public final class RecordDump {
    private static final int MAX_DECOMPRESSED_BYTES = 1 << 30;

    private final PrintWriter out;
    private final JsonGenerator json;
    private long damagedBatches;

    /**
     * Where records come from.
     *
     * @param log the name of the log's folder
     * @param topic null if unknown
     * @param partition null if the folder was renamed
     */
    record Origin(
            String log, @Nullable String topic, @Nullable Integer partition) {}

    /** The output is closed, or its disk is full. */
    public static final class OutputFailed extends IOException {
        private static final long serialVersionUID = 1L;
    }

    public RecordDump(PrintWriter out) throws IOException {
        this.out = out;
        json = JsonFactory.builder()
                .disable(StreamWriteFeature.FLUSH_PASSED_TO_STREAM)
                .build()
                .createGenerator(out);
        json.setPrettyPrinter(new MinimalPrettyPrinter(""));
    }

    /** Batches that were skipped because they are damaged. */
    public long damagedBatches() {
        return damagedBatches;
    }

    /** All segments of a partition's directory in the order of their offsets; a file is a segment. */
    public void print(Path path) throws IOException, LogException {
        for (Path segment : Files.isDirectory(path) ? segments(path) : List.of(path)) {
            try (FileChannel bytes = FileChannel.open(segment)) {
                String folder = partitionOf(segment);
                Origin log = new Origin(
                        folder,
                        null,
                        StoredLog.idOf(folder).map(LogId::partition).orElse(null));
                SegmentDump.read(new RealFiles(), segment, batch -> print(log, bytes, batch));
            } catch (Unreadable e) {
                throw e.why;
            }
        }
    }

    /** Names are first offsets with leading zeros. */
    static List<Path> segments(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.toString().endsWith(".log"))
                    .sorted()
                    .toList();
        }
    }

    private static String partitionOf(Path segment) {
        Path directory = segment.toAbsolutePath().normalize().getParent();
        return directory == null || directory.getFileName() == null
                ? ""
                : directory.getFileName().toString();
    }

    private void print(Origin log, FileChannel bytes, SegmentDump.Batch batch) {
        if (batch.problem().isPresent()) {
            damagedBatches += DumpedBatch.of(batch).damaged() ? 1 : 0;
            return;
        }
        try {
            ByteBuffer whole = ByteBuffer.allocate((int) batch.sizeBytes());
            while (whole.hasRemaining() && bytes.read(whole, batch.position() + whole.position()) > 0) {
                continue;
            }
            print(log, whole.flip(), 0);
        } catch (IOException e) {
            throw new Unreadable(e);
        }
    }

    /** Prints the records of one batch from an offset on. */
    void print(Origin origin, ByteBuffer batch, long startOffset) throws IOException {
        try {
            BatchReader records = BatchReader.of(batch, MAX_DECOMPRESSED_BYTES);
            while (records.hasNext()) {
                LogRecord record = records.next();
                if (record.offset() >= startOffset) {
                    print(origin, BatchHeader.partitionLeaderEpoch(batch, 0), record);
                }
            }
        } catch (InvalidBatchException e) {
            damagedBatches++;
        }
        json.flush();
        if (out.checkError()) {
            throw new OutputFailed();
        }
    }

    /** The fields of earlier releases come first, in their order. */
    private void print(Origin origin, int leaderEpoch, LogRecord record) throws IOException {
        json.writeStartObject();
        json.writeStringField("log", origin.log());
        json.writeNumberField("offset", record.offset());
        json.writeNumberField("leaderEpoch", leaderEpoch);
        json.writeNumberField("timestampMs", record.timestampMs());
        bytes("key", record.key());
        bytes("value", record.value());
        if (origin.topic() != null) {
            json.writeStringField("topic", origin.topic());
        }
        if (origin.partition() != null) {
            json.writeNumberField("partition", origin.partition());
        }
        json.writeArrayFieldStart("headers");
        for (RecordHeader header : record.headers()) {
            json.writeStartObject();
            json.writeStringField("key", header.key());
            bytes("value", header.value());
            json.writeEndObject();
        }
        json.writeEndArray();
        json.writeEndObject();
        json.writeRaw('\n');
    }

    private void bytes(String name, @Nullable ByteBuffer content) throws IOException {
        if (content == null) {
            json.writeNullField(name);
            return;
        }
        try {
            String text = StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(content.duplicate())
                    .toString();
            json.writeStringField(name, text);
        } catch (CharacterCodingException e) {
            byte[] copy = new byte[content.remaining()];
            content.duplicate().get(copy);
            json.writeBinaryField(name + "Base64", copy);
        }
    }

    /** Carries a failure to write or read through a visitor. */
    private static final class Unreadable extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private final transient IOException why;

        private Unreadable(IOException why) {
            super(why);
            this.why = why;
        }
    }
}
