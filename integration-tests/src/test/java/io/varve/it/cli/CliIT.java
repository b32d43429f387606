// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.varve.it.process.Commands;
import io.varve.proto.Ports;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("release")
class CliIT {
    private static final ObjectMapper JSON = new ObjectMapper();

    @RegisterExtension
    static final LocalCluster CLUSTER = new LocalCluster();

    private final Varve varve = CLUSTER.varve();
    private final Varve inProcess = varve.inProcess();
    private final String topic = "t-" + UUID.randomUUID().toString().substring(0, 8);

    @ParameterizedTest
    @CsvSource({"LF,true", "LF,false", "CRLF,true", "CRLF,false"})
    void shouldGiveBackAFileByteForByte(String lineEnd, boolean finalLineEnd) throws IOException {
        byte[] file = LogFile.of(11, lineEnd.equals("LF") ? "\n" : "\r\n", finalLineEnd);
        inProcess.ok("topic", "create", topic);

        Varve.Ended produced =
                varve.run("produce", topic, "--from-file", write(file).toString());

        assertThat(produced.exitCode()).as(produced.err()).isZero();
        assertThat(produced.err()).contains(topic + ": ", " records acknowledged, ");
        assertThat(varve.ok("consume", topic)).isEqualTo(LogFile.consumed(file));
    }

    @Test
    void shouldGiveBackAFileOfManyPartitionsAsAMultiset() throws IOException {
        byte[] file = LogFile.of(12, "\r\n", false);
        inProcess.ok("topic", "create", topic, "-p", "6");

        varve.ok("produce", topic, "--from-file", write(file).toString(), "-z", "zstd");

        assertThat(LogFile.sortedLines(varve.ok("consume", topic))).isEqualTo(LogFile.sortedLines(file));
    }

    @Test
    void shouldTakeStandardInputAndKeepEveryByte() throws IOException {
        byte[] file = LogFile.binary(13);
        inProcess.ok("topic", "create", topic);

        assertThat(varve.feed(file, "produce", topic).exitCode()).isZero();

        assertThat(varve.ok("consume", topic)).isEqualTo(file);
    }

    @Test
    void shouldPrintKeysHeadersAndPlacesAsTheFormatSays() throws IOException {
        inProcess.ok("topic", "create", topic);
        inProcess.ok("produce", topic, "-k", "order-1", "-H", "source=cli", "-H", "x=", "{\"id\":1}");
        inProcess.feed("k2\tv2\nk3\tv3".getBytes(UTF_8), "produce", topic, "-f", "%k\\t%v\\n");

        byte[] printed = inProcess.ok("consume", topic, "-f", "%t/%p:%o %k %h{%k=%v,} %v %V\\n");

        assertThat(new String(printed, UTF_8))
                .isEqualTo("%1$s/0:0 order-1 source=cli,x=, {\"id\":1} 8%n%1$s/0:1 k2  v2 2%n%1$s/0:2 k3  v3 2%n"
                        .formatted(topic));
    }

    @Test
    void shouldPrintOneObjectPerLine() throws IOException {
        inProcess.ok("topic", "create", topic);
        varve.ok("produce", topic, "-k", "k", "caf\u00e9");
        varve.feed(new byte[] {(byte) 0xff}, "produce", topic);

        String[] lines = varve.text("consume", topic, "-o", "jsonl").split("\n", -1);

        assertThat(lines).hasSize(3);
        assertThat(JSON.readTree(lines[0]).get("value").asText()).isEqualTo("caf\u00e9");
        assertThat(JSON.readTree(lines[1]).get("valueBase64").asText()).isEqualTo("/w==");
        assertThat(JSON.readTree(lines[1]).get("offset").isNumber()).isTrue();
        assertThat(JSON.readTree(varve.ok("consume", topic, "-o", "json"))).hasSize(2);
    }

    @Test
    void shouldEncodeAndDecodeRecordsWithARegisteredSchema() throws IOException {
        String schema = "{\"type\":\"record\",\"name\":\"Order\",\"fields\":[{\"name\":\"amount\",\"type\":\"long\"}]}";
        inProcess.ok("topic", "create", topic);
        inProcess.ok("schema", "create", topic, write(schema.getBytes(UTF_8)).toString());

        Varve.Ended checked =
                varve.feed(schema.replace("long", "string").getBytes(UTF_8), "schema", "check", topic, "-");
        Varve.Ended produced = inProcess.feed(
                "{\"amount\": 1}\r\n{\"amount\": true}\r\n".getBytes(UTF_8), "produce", topic, "--schema", topic);
        inProcess.ok("produce", topic, "--key-schema", topic + ":1", "-k", "{\"amount\": 2}", "plain");
        inProcess.ok("schema", "delete", topic, "-y");

        assertThat(checked.exitCode()).isEqualTo(4);
        assertThat(checked.text()).contains("amount", "version 1");
        assertThat(produced.err()).contains("1 record acknowledged", "line 2 of standard input", "amount");
        assertThat(inProcess.ok("consume", topic, "-n", "1"))
                .hasSize(7)
                .startsWith(0)
                .endsWith(2, '\n');
        assertThat(inProcess.text("consume", topic, "--decode", "-f", "%k=%v "))
                .isEqualTo("={\"amount\":1} {\"amount\":2}=plain ");
    }

    @Test
    void shouldEncodeCsvRowsWithTheTypesOfTheSchema() throws IOException {
        String schema = """
                {"type":"record","name":"Row","fields":[{"name":"zip","type":"string"},{"name":"n","type":["null","long"]}]}""";
        inProcess.ok("topic", "create", topic);
        inProcess.ok("schema", "create", topic, write(schema.getBytes(UTF_8)).toString());
        byte[] csv = "zip;n\r\n01;7\r\n\r\n2;\r\n3;many\r\n".getBytes(UTF_8);

        Varve.Ended produced =
                inProcess.feed(csv, "produce", topic, "-f", "csv", "--key-field", "zip", "--schema", topic);

        assertThat(produced.exitCode()).as(produced.err()).isEqualTo(2);
        assertThat(produced.err()).contains("2 records acknowledged", "line 5 of standard input", "many");
        assertThat(inProcess.text("consume", topic, "--decode", "-f", "%k=%v "))
                .isEqualTo("01={\"zip\":\"01\",\"n\":7} 2={\"zip\":\"2\",\"n\":null} ");
    }

    @Test
    void shouldCopyATopicExactly() throws IOException {
        inProcess.ok("topic", "create", topic, "-p", "2");
        inProcess.ok("produce", topic, "-k", "@nobody", "-H", "at=@home", "@team");
        inProcess.ok("produce", topic, "-k", "@nobody", "--tombstone");
        inProcess.feed(new byte[] {(byte) 0xff, 0, '\r'}, "produce", topic, "-p", "1", "-H", "empty=");
        inProcess.feed("%V,%v".getBytes(UTF_8), "produce", topic, "-p", "1", "-f", "%v");
        String lengths = "%p %d %K %V %H %k%v%h{%K %V %k%v}\\n";
        byte[] original = inProcess.ok("consume", topic, "-f", lengths);
        assertThat(new String(original, UTF_8)).contains(" 7 5 1 @nobody@team2 5 at@home", " 7 -1 0 @nobody");

        copy(inProcess.ok("consume", topic, "-o", "jsonl"), "jsonl", topic + "-json", original);
        copy(original, lengths, topic + "-lengths", original);

        Path data = CLUSTER.nodeDirectory().resolve("data");
        Path names = data.resolve("topics");
        await().atMost(Duration.ofMinutes(1))
                .until(() -> Files.exists(names) && Files.readString(names).contains("=" + topic + " 2"));
        byte[] dumped = await().atMost(Duration.ofMinutes(1))
                .ignoreExceptionsInstanceOf(IOException.class) // The node may delete a journal file that is being read.
                .until(() -> varve.ok("debug", "dump-records", data.toString(), "--topic", topic), bytes -> true);
        copy(dumped, "jsonl", topic + "-files", original);
    }

    private void copy(byte[] records, String format, String to, byte[] original) throws IOException {
        inProcess.ok("topic", "create", to, "-p", "2");
        assertThat(inProcess.feed(records, "produce", to, "-f", format).exitCode())
                .isZero();
        assertThat(LogFile.sortedLines(inProcess.ok("consume", to, "-f", "%p %d %K %V %H %k%v%h{%K %V %k%v}\\n")))
                .isEqualTo(LogFile.sortedLines(original));
    }

    @Test
    void shouldPrintTheLastRecordsOfEachPartition() throws IOException {
        inProcess.ok("topic", "create", topic, "-p", "2");
        inProcess.feed("0 a\n0 b\n0 c\n1 d\n".getBytes(UTF_8), "produce", topic, "-f", "%p %v\\n");

        assertThat(consumed("--tail", "2").lines()).containsExactlyInAnyOrder("b", "c", "d");
        assertThat(consumed("--tail", "0")).isEmpty();
    }

    @Test
    void shouldReadBetweenPositions() throws IOException {
        inProcess.ok("topic", "create", topic);
        inProcess.feed("0\n1\n2\n3\n4\n".getBytes(UTF_8), "produce", topic, "-f", "%v\\n");
        inProcess.feed("1000 5\n2000 6\n".getBytes(UTF_8), "produce", topic, "-f", "%d %v\\n");

        assertThat(consumed("--from", "2", "--to", "4")).isEqualTo("2\n3\n");
        assertThat(consumed("-n", "2")).isEqualTo("0\n1\n");
        assertThat(consumed("--from", "end")).isEmpty();
        assertThat(consumed("--from", "@-1h", "-n", "1")).isEqualTo("0\n");
        assertThat(consumed("--from", "99")).isEmpty();
    }

    @Test
    void shouldFollowUntilItIsInterrupted() throws IOException, InterruptedException {
        inProcess.ok("topic", "create", topic);
        varve.ok("produce", topic, "before");
        // A build that a script starts in the background ignores SIGINT, and its processes would inherit that.
        Process follower = varve.through(Path.of("env"))
                .start("--default-signal=INT", Varve.launcher().toString(), "consume", topic, "-F");
        try (BufferedReader out = new BufferedReader(new InputStreamReader(follower.getInputStream(), UTF_8))) {
            assertThat(out.readLine()).isEqualTo("before");
            varve.ok("produce", topic, "after");
            assertThat(out.readLine()).isEqualTo("after");

            // SIGINT, as Ctrl-C sends it.
            Commands.run(List.of("kill", "-INT", String.valueOf(follower.pid())));

            assertThat(follower.waitFor(60, TimeUnit.SECONDS)).isTrue();
            assertThat(follower.exitValue()).isEqualTo(130);
            assertThat(new String(follower.getErrorStream().readAllBytes(), UTF_8))
                    .containsSubsequence("waiting for more records", "2 records, ");
        } finally {
            follower.destroyForcibly();
        }
    }

    @Test
    void shouldEndQuietlyWhenNobodyReadsItsOutput() throws IOException {
        inProcess.ok("topic", "create", topic);
        varve.ok(
                "produce",
                topic,
                "--from-file",
                write(LogFile.of(14, "\n", true)).toString());
        Path script = CLUSTER.directory().resolve("head.sh");
        Files.writeString(script, "set -o pipefail; \"$1\" consume \"$2\" | head -n 1");

        Varve.Ended ended = varve.through(Path.of("/bin/bash"))
                .run(script.toString(), Varve.launcher().toString(), topic);

        assertThat(ended.err()).isEmpty();
        assertThat(ended.exitCode()).isZero();
        assertThat(ended.text().lines().count()).isEqualTo(1);
    }

    @Test
    void shouldNotCommitDecodedRecordsThatItCouldNotPrint() throws IOException {
        inProcess.ok("topic", "create", topic);
        inProcess.ok(
                "schema", "create", topic, write("\"long\"".getBytes(UTF_8)).toString());
        inProcess.feed("1\n2\n3\n".getBytes(UTF_8), "produce", topic, "--schema", topic);
        Path script = CLUSTER.directory().resolve("full.sh");
        Files.writeString(script, "\"$1\" consume \"$2\" -g \"$2\" --from beginning --decode >/dev/full");

        Varve.Ended ended = varve.through(Path.of("/bin/bash"))
                .run(script.toString(), Varve.launcher().toString(), topic);

        assertThat(ended.exitCode()).as(ended.err()).isOne();
        assertThat(inProcess.text("consume", topic, "-g", topic, "--decode")).isEqualTo("1\n2\n3\n");
    }

    @Test
    void shouldListDescribeAndDeleteTopics() throws IOException {
        JsonNode created = json("topic", "create", topic, "-p", "3", "-c", "retention.ms=1d", "-o", "json");
        assertThat(created.at("/results/0/partitions").asInt()).isEqualTo(3);

        assertThat(json(inProcess, "topics", "ls", "-o", "json").get("topics").findValuesAsText("name"))
                .contains(topic);
        assertThat(inProcess.text("topic", "list", "-r", "^" + topic).lines().toList())
                .hasSize(2)
                .first()
                .asString()
                .startsWith("TOPIC ");
        JsonNode described = json("topic", "get", topic, "-o", "json").at("/topics/0");
        assertThat(described.get("partitions")).hasSize(3);
        assertThat(described.at("/partitions/0/highWatermark").asText()).isEqualTo("0");
        assertThat(described.get("durability").asText()).isEqualTo("flushed");
        assertThat(inProcess.text("topic", "describe", topic))
                .contains("TOPIC " + topic, "CONFIG retention.ms=86400000");

        inProcess.ok("topic", "rm", topic, "-y");

        assertThat(json(inProcess, "topic", "list", "-o", "json").get("topics").findValuesAsText("name"))
                .doesNotContain(topic);
    }

    @Test
    void shouldShowTheBatchesInAFileOfTheLog() throws IOException {
        inProcess.ok("topic", "create", topic);
        varve.feed("a\nb\n".getBytes(UTF_8), "produce", topic);
        String id = json("topic", "get", topic, "-o", "json")
                .at("/topics/0/topicId")
                .asText();
        Path segment = CLUSTER.nodeDirectory().resolve("data/logs/" + id + "-0/00000000000000000000.log");

        String[] lines = varve.text("debug", "dump-segment", segment.toString(), "-o", "jsonl")
                .split("\n", -1);

        JsonNode first = JSON.readTree(lines[0]);
        assertThat(first.get("baseOffset").asLong()).isZero();
        assertThat(first.get("status").asText()).isEqualTo("ok");
        JsonNode last = JSON.readTree(lines[lines.length - 2]);
        assertThat(last.get("lastOffset").asLong()).isEqualTo(1);
    }

    @Test
    void shouldTellTheStateOfTheLocalCluster() throws IOException {
        JsonNode node =
                json("local", "status", "--dir", "cluster", "-o", "json").at("/nodes/0");

        assertThat(node.get("id").asInt()).isEqualTo(1);
        assertThat(node.get("state").asText()).isEqualTo("ready");
        assertThat(node.at("/addresses/public").asText()).isEqualTo(CLUSTER.bootstrap());
        assertThat(node.at("/addresses/mqtt").asText()).isEqualTo("localhost:" + (CLUSTER.portBase() + 3));
        assertThat(node.at("/addresses/mqttWebSocket").asText()).isEqualTo("localhost:" + (CLUSTER.portBase() + 4));
        assertThat(node.at("/addresses/schemaRegistry").asText()).isEqualTo("localhost:" + (CLUSTER.portBase() + 5));
        assertThat(ProcessHandle.of(node.get("pid").asLong())).isPresent();
        assertThat(Path.of(node.get("directory").asText())).isDirectory();
    }

    @Test
    void shouldKeepRecordsOverDownAndUpAndInACopyAndWhenMoved(@TempDir Path own) throws Exception {
        Path home = Files.createDirectory(own.resolve("home"));
        Varve other = Varve.in(home);
        int portBase = Ports.run(LocalCluster.PORTS);
        String bootstrap = "localhost:" + portBase;
        Path copy = own.resolve("copy");
        Path moved = own.resolve("moved");
        try {
            other.ok("local", "up", "--nodes", "1", "--port-base", String.valueOf(portBase));
            // Without -b: the cluster is in the directory where commands look for one.
            other.ok("topic", "create", "kept");
            other.ok("produce", "kept", "value", "-b", bootstrap);
            assertThat(other.text("local", "up")).contains("already up");
            other.ok("local", "down");
            assertThat(other.text("local", "status")).contains("stopped");
            Commands.run(List.of("cp", "-a", home.toString(), copy.toString()));

            other.ok("local", "up");

            assertThat(other.text("consume", "kept", "-b", bootstrap)).isEqualTo("value\n");
            Varve.Ended beside = Varve.in(copy).run("local", "up");
            assertThat(beside.err())
                    .startsWith("error: ADDRESS_IN_USE: the cluster in " + home.resolve(".varve/local"));
            assertThat(beside.exitCode()).isEqualTo(4);
            // What a copy stops and deletes is its own.
            Varve.in(copy).ok("local", "down");
            assertThat(other.text("local", "status")).contains("ready");

            other.ok("local", "down");
            Varve.in(copy).ok("local", "up");
            Varve.in(copy).ok("produce", "kept", "only in the copy");
            Varve.in(copy).ok("local", "down", "--wipe", "-y");
            Files.move(home, moved);
            Varve.in(moved).ok("local", "up");

            assertThat(Varve.in(moved).text("consume", "kept")).isEqualTo("value\n");
        } finally {
            for (Path directory : List.of(home, copy, moved)) {
                if (Files.exists(directory)) {
                    Varve.in(directory).run("local", "down", "--wipe", "-y");
                }
            }
        }
        assertThat(moved.resolve(".varve/local")).doesNotExist();
    }

    @Test
    void shouldGiveNodesAndToolsJavaOptionsOfTheirOwn() throws IOException {
        String wrong = "-XX:NoSuchOption=1";
        Varve nodes = varve.with("VARVE_JAVA_OPTS_NODE", wrong);
        Varve tools = varve.with("VARVE_JAVA_OPTS_TOOLS", wrong);
        String[] run = {"node", "run", "--config", "none.yaml"};

        assertThat(nodes.run("version").exitCode()).isZero();
        assertThat(nodes.run("node", "settings").exitCode()).isZero();
        assertThat(nodes.run(run).err()).contains("NoSuchOption");
        assertThat(tools.run("version").err()).contains("NoSuchOption");
        assertThat(tools.run(run).err()).contains("there is no configuration file");
        assertThat(varve.with("VARVE_JAVA_OPTS", wrong).run("version").err()).contains("NoSuchOption");
        assertThat(varve.with("VARVE_JAVA_OPTS", wrong).run(run).err()).contains("NoSuchOption");
        // Java takes only one collector.
        assertThat(varve.with("VARVE_JAVA_OPTS", "-XX:+UseParallelGC")
                        .run("version")
                        .exitCode())
                .isZero();
    }

    @Test
    void shouldTellHowTheClusterIs() throws IOException {
        inProcess.ok("topic", "create", topic, "--assignment", "1:1");

        JsonNode health = json("cluster", "health", "-o", "json");
        assertThat(health.get("healthy").asBoolean()).isTrue();
        assertThat(health.at("/quorum/leader").asInt()).isEqualTo(1);
        assertThat(varve.text("cluster", "status")).contains("HEALTHY yes", "1/1 alive", "controller");
        assertThat(json("quorum", "status", "-o", "json").at("/members/0/role").asText())
                .isEqualTo("QUORUM_ROLE_LEADER");
        assertThat(json("broker", "list", "-o", "json").at("/nodes/0/status").asText())
                .isEqualTo("NODE_STATUS_ALIVE");
    }

    @Test
    void shouldTellHowPartitionsAre() throws IOException {
        inProcess.ok("topic", "create", topic, "-p", "2");
        inProcess.ok("produce", topic, "-p", "1", "value");

        assertThat(json(inProcess, "partition", "list", topic, "--leader", "1", "-o", "json")
                        .get("partitions"))
                .hasSize(2);
        assertThat(json(inProcess, "partition", "list", topic, "--under-replicated", "-o", "json")
                        .get("partitions"))
                .isEmpty();
        JsonNode state = json(inProcess, "partition", "state", topic + ":1", "-o", "json");
        assertThat(state.at("/leaderView/highWatermark").asText()).isEqualTo("1");
        assertThat(state.at("/leaderView/epochs/0/startOffset").asText()).isEqualTo("0");
        assertThat(state.at("/replicas/0/session").asText()).isEqualTo("REPLICA_SESSION_LEADER");
        assertThat(varve.text("partition", "transfer-leader", topic + ":1", "--to", "1"))
                .contains("leads already");
        assertThat(varve.text("partition", "elect-preferred", "--all"))
                .contains("every partition has its preferred leader");
    }

    @Test
    void shouldWorkThroughASymbolicLink() throws IOException {
        Path link = CLUSTER.directory().resolve("linked-varve");
        Files.createSymbolicLink(link, Varve.launcher());

        assertThat(varve.through(link).run("version").text()).startsWith("varve ");
    }

    @Test
    void shouldMeasureProducingAndConsuming() throws IOException {
        JsonNode produced = json(
                "bench",
                "produce",
                "--topic",
                topic,
                "--records",
                "5k",
                "--size",
                "100",
                "--producers",
                "2",
                "--dir",
                "cluster",
                "-o",
                "json");
        assertThat(produced.get("records").asLong()).isEqualTo(5_000);
        assertThat(produced.get("errors").asLong()).isZero();
        assertThat(produced.at("/latencyMillis/p99").asDouble()).isPositive();
        assertThat(produced.at("/cpuSecondsPerGigabyte/nodes").isNumber()).isTrue();

        JsonNode consumed = json("bench", "consume", "--topic", topic, "-o", "json");
        assertThat(consumed.get("records").asLong()).isEqualTo(5_000);
        assertThat(consumed.get("bytes").asLong()).isEqualTo(500_000);
    }

    @Test
    void shouldEndABenchmarkWithAReportAfterItsDurationOrASignal() throws Exception {
        assertThat(json("bench", "produce", "--topic", topic, "--rate", "100", "--duration", "1s", "-o", "json")
                        .get("records")
                        .asLong())
                .isPositive();

        Process endless = varve.start("bench", "produce", "--topic", topic + "-2", "--rate", "100", "-o", "json");
        try {
            await().atMost(Duration.ofMinutes(2))
                    .until(() -> varve.run("consume", topic + "-2", "-n", "1").out().length > 0);
            endless.toHandle().destroy();
            assertThat(JSON.readTree(endless.getInputStream()).get("records").asLong())
                    .isPositive();
        } finally {
            endless.destroyForcibly();
        }
    }

    private JsonNode json(String... arguments) throws IOException {
        return json(varve, arguments);
    }

    private static JsonNode json(Varve runner, String... arguments) throws IOException {
        return JSON.readTree(runner.ok(arguments));
    }

    private String consumed(String... options) throws IOException {
        List<String> arguments = new java.util.ArrayList<>(List.of("consume", topic));
        arguments.addAll(List.of(options));
        return inProcess.text(arguments.toArray(String[]::new));
    }

    private static Path write(byte[] content) throws IOException {
        return Files.write(Files.createTempFile(CLUSTER.directory(), "input", ".log"), content);
    }
}
