// SPDX-License-Identifier: Apache-2.0
package io.varve.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.varve.broker.fixture.TestImage;
import io.varve.metadata.image.TopicsImage;
import io.varve.node.command.DebugFailure;
import io.varve.node.debug.TopicNamesFile;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import io.varve.record.RecordHeader;
import io.varve.storage.DataDirectory;
import io.varve.storage.DirectoryIdentity;
import io.varve.storage.LogId;
import io.varve.storage.file.RealFiles;
import io.varve.storage.file.SmallFile;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DumpRecordsTest {
    private static final UUID ORDERS = TestImage.topicId("orders");
    private static final UUID OTHER = TestImage.topicId("other");
    private static final RealFiles FILES = new RealFiles();

    @TempDir
    private Path parent = Path.of("");

    private StringWriter out = new StringWriter();
    private StringWriter err = new StringWriter();

    @Test
    void shouldPrintWholeRecordsOfATopicByItsName() throws IOException {
        Path node = node("one");
        BatchBuilder builder = new BatchBuilder(BatchCodec.LZ4, 1 << 16);
        List<RecordHeader> headers =
                List.of(RecordHeader.of("h", new byte[] {-1}), RecordHeader.of("h", (byte[]) null));
        assertThat(builder.tryAppend(1_000, new byte[] {-2}, null, headers)).isTrue();
        write(node, ORDERS, 2, bytes(builder, 0, 3));
        write(node, OTHER, 0, batch(0, 1, "other"));
        name(node);

        assertThat(run("dump-records", node, "--topic", "orders")).isZero();
        assertThat(out.toString())
                .isEqualTo(
                        "{\"log\":\"" + new LogId(ORDERS, 2) + "\",\"offset\":0,\"leaderEpoch\":3,\"timestampMs\":1000,"
                                + "\"keyBase64\":\"/g==\",\"value\":null,\"topic\":\"orders\",\"partition\":2,"
                                + "\"headers\":[{\"key\":\"h\",\"valueBase64\":\"/w==\"},{\"key\":\"h\",\"value\":null}]}\n");
        assertThat(err.toString()).contains("1 of the 3 partitions", "(0-1)");
    }

    @Test
    void shouldPrintEachPartitionOnceFromTheReplicaThatGotFurthest() throws IOException {
        Path one = node("one");
        Path two = node("two");
        write(one, ORDERS, 0, batch(0, 1, "a"), batch(1, 1, "lost", "lost"));
        write(two, ORDERS, 0, batch(0, 1, "a"), batch(1, 2, "b"));
        write(one, ORDERS, 1, batch(0, 1, "c"), batch(1, 1, "d"));
        write(two, ORDERS, 1, batch(0, 1, "c"));
        name(two);

        assertThat(run("dump-records", one, two, "-t", "orders")).isZero();
        assertThat(values()).containsExactly("a", "b", "c", "d");
    }

    @Test
    void shouldNameTheOffsetsThatItCannotReadAndPrintTheRest() throws IOException {
        Path node = node("one");
        byte[] damaged = batch(1, 1, "b", "c");
        damaged[damaged.length - 2] ^= 1;
        write(node, ORDERS, 0, batch(0, 1, "a"), damaged, batch(3, 1, "d"), Arrays.copyOf(batch(4, 1, "e"), 65));
        name(node);

        assertThat(run("dump-records", node, "-t", "orders")).isEqualTo(1);
        assertThat(values()).containsExactly("a", "d");
        assertThat(err.toString()).contains("partition 0: offsets 1 to 2 could not", "offsets from 4 on");
    }

    @Test
    void shouldPrintEveryRecordWhicheverBitOfOneCopyIsFlipped() throws IOException {
        Path node = node("one");
        Path live = write(node, ORDERS, 0, batch(0, 1, "a"), batch(1, 1, "b"), batch(2, 1, "c"));
        setAside(live);
        write(node, ORDERS, 0, batch(0, 1, "a"), batch(1, 1, "b"), batch(2, 1, "c"), batch(3, 1, "d"));
        name(node);
        Path segment = live.resolve("0".repeat(20) + ".log");
        byte[] whole = Files.readAllBytes(segment);

        for (int at = whole.length / 4; at < whole.length / 2; at++) {
            byte[] bytes = whole.clone();
            bytes[at] ^= (byte) (1 << at % 8);
            Files.write(segment, bytes);
            assertThat(run("dump-records", node, "-t", "orders"))
                    .as("byte %d: %s", at, err)
                    .isZero();
            assertThat(values()).as("byte %d", at).containsExactly("a", "b", "c", "d");
        }
    }

    @Test
    void shouldCombineCopiesOfWhichNoneIsWhole() throws IOException {
        Path one = node("one");
        Path two = node("two");
        setAside(write(
                one,
                ORDERS,
                0,
                flipped(batch(0, 1, "a")),
                batch(1, 1, "b"),
                flipped(batch(2, 1, "c")),
                batch(3, 1, "d")));
        write(one, ORDERS, 0);
        write(two, ORDERS, 0, batch(0, 1, "a"), flipped(batch(1, 1, "b")), flipped(batch(2, 1, "c")));
        name(one);

        assertThat(run("dump-records", one, two, "-t", "orders")).isEqualTo(1);
        assertThat(values()).containsExactly("a", "b", "d");
        assertThat(err.toString()).contains("offsets 2 to 2 could not").doesNotContain("offsets 0", "offsets from");
    }

    @Test
    void shouldNotFillAGapWithRecordsOfAnotherHistory() throws IOException {
        Path one = node("one");
        Path two = node("two");
        write(one, ORDERS, 0, batch(0, 1, "a"), flipped(batch(1, 2, "b")), batch(2, 2, "c"));
        write(two, ORDERS, 0, batch(0, 1, "a"), batch(1, 1, "uncommitted"));
        name(one);

        assertThat(run("dump-records", one, two, "-t", "orders")).isEqualTo(1);
        assertThat(values()).containsExactly("a", "c");
    }

    @Test
    void shouldFillACompactedRangeOnlyWithWhatCompactionKept() throws IOException {
        Path one = node("one");
        Path two = node("two");
        Path three = node("three");
        byte[] kept = batch(0, 1, "a");
        byte[] compacted = batch(1, 1, "compacted");
        compacted(write(one, ORDERS, 0, flipped(kept), flipped(compacted), batch(2, 1, "c"), batch(3, 1, "d")), 3);
        write(two, ORDERS, 0, kept, batch(1, 1, "deleted"), batch(2, 1, "tombstone"));
        compacted(write(three, ORDERS, 0, kept, batch(1, 1, "compacted later"), batch(2, 1, "c")), 3);
        name(one);

        assertThat(run("dump-records", one, two, "-t", "orders")).isEqualTo(1);
        assertThat(values()).containsExactly("a", "c", "d");
        assertThat(err.toString()).contains("offsets 1 to 1", "deleted keys");

        assertThat(run("dump-records", one, two, three, "-t", "orders")).isZero();
        assertThat(values()).containsExactly("a", "compacted later", "c", "d");
    }

    @Test
    void shouldContinueAtTheNextIndexEntryAfterALostHeader() throws IOException {
        byte[] first = batch(0, 1, "a");
        Path log = write(node("one"), ORDERS, 0, first, new byte[first.length], batch(2, 1, "c"));
        ByteBuffer entry = ByteBuffer.allocate(16).putLong(2).putInt(2 * first.length);
        CRC32C crc = new CRC32C();
        crc.update(new byte[Long.BYTES]);
        crc.update(entry.array(), 0, 12);
        Files.write(
                log.resolve("0".repeat(20) + ".index"),
                entry.putInt((int) crc.getValue()).array());

        assertThat(run("dump-records", log)).isEqualTo(1);
        assertThat(values()).containsExactly("a", "c");
        assertThat(err.toString()).contains("offsets 1 to 1 could not");
    }

    private static void setAside(Path log) throws IOException {
        Files.move(log, log.resolveSibling(log.getFileName() + ".1700000000000.damaged"));
    }

    private static void compacted(Path log, long tombstoneHorizon) throws IOException {
        ByteBuffer mark = ByteBuffer.allocate(32)
                .putLong(tombstoneHorizon)
                .putLong(tombstoneHorizon)
                .putLong(-1);
        SmallFile.replace(FILES, log.resolve("compaction"), 0x5652_5643_4f4d_5031L, mark.clear());
    }

    private static byte[] flipped(byte[] batch) {
        byte[] bytes = batch.clone();
        bytes[bytes.length - 2] ^= 1;
        return bytes;
    }

    @Test
    void shouldLeadFromAnUnknownNameToTheIdByItsHint() throws IOException {
        Path node = node("one");
        write(node, ORDERS, 0, batch(0, 1, "a"));
        assertThat(run("dump-records", node, "-t", "orders")).isEqualTo(DebugFailure.EXIT_CODE);
        assertThat(runHint()).isZero();
        String id = out.toString().lines().toList().get(1).split(" +", -1)[1];

        assertThat(run("dump-records", node, "--topic=" + id)).isZero();
        assertThat(values()).containsExactly("a");
    }

    @Test
    void shouldListTopicsWhenAStorageDirectoryIsGivenWithoutOne() throws IOException {
        Path node = node("one");
        write(node, ORDERS, 0, batch(0, 1, "a"));
        write(node, ORDERS, 1, batch(0, 1, "b"));
        name(node);

        assertThat(run("dump-records", node)).isEqualTo(2);
        assertThat(runHint()).isZero();
        assertThat(out.toString().lines().toList().get(1)).matches("orders +\\S{22} +3 +\\d+ +0-1");
    }

    @Test
    void shouldKeepTheNameOfALogThatWasSetAside() throws IOException {
        Path node = node("one");
        Path log = write(node, ORDERS, 0, batch(0, 1, "a"));
        name(node);
        Files.move(log, log.resolveSibling(log.getFileName() + ".1700000000000.stray"));
        new TopicNamesFile(FILES, node).update(Stream.of(new LogId(OTHER, 0)), topics());

        assertThat(run("dump-records", node, "-t", "orders")).isEqualTo(DebugFailure.EXIT_CODE);
        assertThat(runHint()).isZero();
        assertThat(values()).containsExactly("a");
    }

    @Test
    void shouldFailWhenItsOutputFails() throws IOException {
        Path log = write(node("one"), ORDERS, 0, batch(0, 1, "a"));
        PrintWriter closed = new PrintWriter(out);
        closed.close();
        assertThat(DebugMain.commandLine()
                        .setOut(closed)
                        .setErr(new PrintWriter(err))
                        .execute("dump-records", log.toString()))
                .isEqualTo(1);
        assertThat(err.toString()).contains("before all records were written");
    }

    private int runHint() {
        String hint = err.toString();
        return run((Object[]) hint.substring(hint.lastIndexOf("varve debug ") + "varve debug ".length())
                .strip()
                .split(" ", -1));
    }

    private int run(Object... arguments) {
        out = new StringWriter();
        err = new StringWriter();
        return DebugMain.commandLine()
                .setOut(new PrintWriter(out))
                .setErr(new PrintWriter(err))
                .execute(Stream.of(arguments).map(Object::toString).toArray(String[]::new));
    }

    private List<String> values() throws IOException {
        List<JsonNode> records = new ObjectMapper()
                .readerFor(JsonNode.class)
                .<JsonNode>readValues(out.toString())
                .readAll();
        return records.stream().map(record -> record.get("value").asText()).toList();
    }

    private Path node(String name) throws IOException {
        Path directory = parent.resolve(name);
        DataDirectory.format(
                FILES,
                directory,
                new DirectoryIdentity(new UUID(1, 2), 1, new UUID(3, 4), DirectoryIdentity.FORMAT_VERSION));
        return directory;
    }

    private static void name(Path node) {
        new TopicNamesFile(FILES, node).update(Stream.of(new LogId(ORDERS, 0), new LogId(OTHER, 0)), topics());
    }

    private static TopicsImage topics() {
        TestImage image = new TestImage().nodes(1).topic("orders").topic("other");
        for (int i = 0; i < 3; i++) {
            image.partition("orders", 1, List.of(1), List.of(1));
        }
        return image.get().topics();
    }

    private static Path write(Path node, UUID topic, int partition, byte[]... batches) throws IOException {
        Path log = Files.createDirectories(node.resolve("logs").resolve(new LogId(topic, partition).toString()));
        try (OutputStream segment = Files.newOutputStream(log.resolve("0".repeat(20) + ".log"))) {
            for (byte[] batch : batches) {
                segment.write(batch);
            }
        }
        return log;
    }

    private static byte[] batch(long baseOffset, int leaderEpoch, String... values) {
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, 1 << 16);
        for (String value : values) {
            assertThat(builder.tryAppend(1_000, null, value.getBytes(StandardCharsets.UTF_8), List.of()))
                    .isTrue();
        }
        return bytes(builder, baseOffset, leaderEpoch);
    }

    private static byte[] bytes(BatchBuilder builder, long baseOffset, int leaderEpoch) {
        ByteBuffer batch = builder.build();
        BatchHeader.assign(batch, batch.position(), baseOffset, leaderEpoch);
        byte[] bytes = new byte[batch.remaining()];
        batch.get(bytes);
        return bytes;
    }
}
