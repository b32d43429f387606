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
import io.varve.record.TransactionMarker;
import io.varve.storage.LogId;
import io.varve.storage.TransactionOutcomes;
import io.varve.storage.directory.LogCopy;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Prints the records in files of a log, one JSON object per line. Only reads. Confined to one thread. */
public final class RecordDump {
    private static final int MAX_DECOMPRESSED_BYTES = 1 << 30;
    private static final int NAMED_BATCHES_MAX = 100;
    private static final String ABORTED = "aborted";
    private static final String OPEN = "open";

    private final PrintWriter out;
    private final JsonGenerator json;
    private final boolean showsTransactions;
    private final List<String> unreadableBatches = new ArrayList<>();
    private long damagedBatches;
    private long abortedRecords;
    private long openRecords;

    /** The outcomes in the log that is being printed. They are determined at its first transactional batch. */
    private @Nullable TransactionOutcomes outcomes;

    /** The batches of one log. They are read a second time if the log contains transactions. */
    interface Source {
        void read(LogCopy.Visitor visitor) throws IOException;
    }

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

    /** @param showsTransactions whether aborted records, markers and each record's transaction are printed */
    public RecordDump(PrintWriter out, boolean showsTransactions) throws IOException {
        this.showsTransactions = showsTransactions;
        this.out = out;
        json = JsonFactory.builder()
                .disable(StreamWriteFeature.FLUSH_PASSED_TO_STREAM)
                .build()
                .createGenerator(out);
        json.setPrettyPrinter(new MinimalPrettyPrinter(""));
    }

    /** Returns the number of damaged batches that were skipped. */
    public long damagedBatches() {
        return damagedBatches;
    }

    /** Describes the first damaged batches whose records cannot be decoded, which a dump of the headers does not reveal. */
    public List<String> unreadableBatches() {
        return List.copyOf(unreadableBatches);
    }

    /** Returns the number of records of aborted transactions that were found. */
    public long abortedRecords() {
        return abortedRecords;
    }

    /** Returns the number of printed records whose transaction has no marker in the files. */
    public long openRecords() {
        return openRecords;
    }

    /** Prints one segment file, or all segments of a partition's directory in offset order. Returns a line for each gap in them. */
    public List<String> print(Path path) throws IOException {
        String folder = folderOf(path);
        SegmentFiles files = new SegmentFiles(path);
        print(
                new Origin(
                        folder,
                        null,
                        StoredLog.idOf(folder).map(LogId::partition).orElse(null)),
                files,
                0);
        damagedBatches += files.damagedBatches();
        return files.gaps();
    }

    /** Returns the segments in offset order. Their names are zero-padded base offsets, so sorting by name is enough. */
    static List<Path> segments(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.toString().endsWith(".log"))
                    .sorted()
                    .toList();
        }
    }

    private static String folderOf(Path path) {
        Path absolute = path.toAbsolutePath().normalize();
        Path directory = Files.isDirectory(path) ? absolute : absolute.getParent();
        return directory == null || directory.getFileName() == null
                ? ""
                : directory.getFileName().toString();
    }

    /** Prints the records of one log from an offset on. */
    void print(Origin origin, Source log, long startOffset) throws IOException {
        outcomes = null;
        log.read(batch -> print(origin, batch, startOffset, outcome(log, batch)));
    }

    /** Returns null for a batch that is not a transaction's data. */
    private @Nullable String outcome(Source log, ByteBuffer batch) throws IOException {
        if (!BatchHeader.isTransactional(batch, 0) || BatchHeader.isControl(batch, 0)) {
            return null;
        }
        if (outcomes == null) {
            TransactionOutcomes found = new TransactionOutcomes(0, Long.MAX_VALUE, Long.MAX_VALUE);
            log.read(each -> found.note(each, 0));
            outcomes = found;
        }
        return outcomes.isAborted(batch, 0) ? ABORTED : outcomes.isOpen(batch, 0) ? OPEN : "committed";
    }

    private void print(Origin origin, ByteBuffer batch, long startOffset, @Nullable String outcome) throws IOException {
        try {
            BatchReader records = showsTransactions
                    ? BatchReader.withControl(batch, MAX_DECOMPRESSED_BYTES)
                    : BatchReader.of(batch, MAX_DECOMPRESSED_BYTES);
            while (records.hasNext()) {
                LogRecord record = records.next();
                if (record.offset() < startOffset) {
                    continue;
                }
                abortedRecords += ABORTED.equals(outcome) ? 1 : 0;
                openRecords += OPEN.equals(outcome) ? 1 : 0;
                if (showsTransactions || !ABORTED.equals(outcome)) {
                    print(origin, batch, record, outcome);
                }
            }
        } catch (InvalidBatchException e) {
            damagedBatches++;
            if (unreadableBatches.size() < NAMED_BATCHES_MAX) {
                unreadableBatches.add(
                        "log " + origin.log() + ": the batch at offsets " + BatchHeader.baseOffset(batch, 0) + " to "
                                + BatchHeader.lastOffset(batch, 0) + " cannot be read: " + e.getMessage());
            }
        }
        json.flush();
        if (out.checkError()) {
            throw new OutputFailed();
        }
    }

    /** The fields of earlier releases come first, in their order. */
    private void print(Origin origin, ByteBuffer batch, LogRecord record, @Nullable String outcome) throws IOException {
        TransactionMarker marker = TransactionMarker.decode(batch, 0);
        json.writeStartObject();
        json.writeStringField("log", origin.log());
        json.writeNumberField("offset", record.offset());
        json.writeNumberField("leaderEpoch", BatchHeader.partitionLeaderEpoch(batch, 0));
        json.writeNumberField("timestampMs", record.timestampMs());
        if (marker == null) {
            bytes("key", record.key());
            bytes("value", record.value());
        } else {
            json.writeStringField("marker", marker.commit() ? "commit" : "abort");
            json.writeNumberField("producerId", marker.producerId());
        }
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
        if (showsTransactions && outcome != null) {
            json.writeNumberField("producerId", BatchHeader.producerId(batch, 0));
            json.writeStringField("transaction", outcome);
        }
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
}
