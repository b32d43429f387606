// SPDX-License-Identifier: Apache-2.0
package io.varve.node.debug;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import io.varve.record.TransactionMarker;
import io.varve.storage.SegmentDump;
import io.varve.storage.file.RealFiles;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RecordDumpTest {
    @TempDir
    private Path directory = Path.of("");

    private final StringWriter out = new StringWriter();
    private long nextOffset;

    /** The markers are in another segment than their records. */
    @BeforeEach
    void writeSegments() throws IOException {
        segment(data(-1, "plain"), data(1, "kept"), data(2, "dropped"));
        segment(marker(2, false), marker(1, true), data(2, "undecided"));
    }

    @Test
    void shouldOmitAbortedRecordsAndAddNoFieldByDefault() throws IOException {
        RecordDump dump = new RecordDump(new PrintWriter(out), false);
        dump.print(directory);

        assertThat(field("value")).containsExactly("plain", "kept", "undecided");
        assertThat(out.toString()).doesNotContain("producerId", "\"transaction\"");
        assertThat(dump.abortedRecords()).isEqualTo(1);
        assertThat(dump.openRecords()).isEqualTo(1);
    }

    @Test
    void shouldOmitBatchesThatTheNextSegmentHasReplaced() throws IOException { // H9
        segment(data(-1, "last"), data(-1, "abandoned"));
        nextOffset--;
        segment(data(-1, "new"));

        new RecordDump(new PrintWriter(out), false).print(directory);

        assertThat(field("value")).endsWith("last", "new");
    }

    @Test
    void shouldShowOutcomesAndMarkersOnRequest() throws IOException {
        new RecordDump(new PrintWriter(out), true).print(directory);

        assertThat(field("value")).containsExactly("plain", "kept", "dropped", "", "", "undecided");
        assertThat(field("transaction")).containsExactly("", "committed", "aborted", "", "", "open");
        assertThat(field("marker")).containsExactly("", "", "", "abort", "commit", "");
        assertThat(field("producerId")).containsExactly("", "1", "2", "2", "1", "2");
    }

    @Test
    void shouldShowMarkersInTheListOfBatches() throws IOException {
        List<Map<String, Object>> batches = new ArrayList<>();
        SegmentDump.read(
                new RealFiles(),
                RecordDump.segments(directory).get(1),
                batch -> batches.add(DumpedBatch.of(batch).fields()));

        assertThat(batches.get(0))
                .containsEntry("marker", "abort")
                .containsEntry("coordinatorEpoch", 9)
                .containsEntry("deleteHorizon", "none");
        assertThat(batches.get(1)).containsEntry("marker", "commit");
        assertThat(batches.get(2)).containsEntry("transactional", true).doesNotContainKey("marker");
    }

    private List<String> field(String name) throws IOException {
        List<String> values = new ArrayList<>();
        for (String line : out.toString().lines().toList()) {
            values.add(new ObjectMapper().readTree(line).path(name).asText());
        }
        return values;
    }

    private void segment(ByteBuffer... batches) throws IOException {
        Path file = directory.resolve("%020d.log".formatted(nextOffset));
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        for (ByteBuffer batch : batches) {
            BatchHeader.assign(batch, 0, nextOffset++, 1);
            bytes.write(batch.array(), 0, batch.limit());
        }
        Files.write(file, bytes.toByteArray());
    }

    private static ByteBuffer data(long producerId, String value) {
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, 1 << 16);
        builder.tryAppend(1_000, null, value.getBytes(StandardCharsets.UTF_8), List.of());
        ByteBuffer batch = builder.build();
        BatchHeader.setProducer(batch, 0, producerId, (short) 0, 0, producerId >= 0);
        return batch;
    }

    private static ByteBuffer marker(long producerId, boolean commit) {
        return new TransactionMarker(producerId, (short) 0, commit, 9).encode(1_000);
    }
}
