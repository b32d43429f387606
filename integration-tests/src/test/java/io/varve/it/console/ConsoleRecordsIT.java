// SPDX-License-Identifier: Apache-2.0
package io.varve.it.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.client.Codec;
import io.varve.client.Header;
import io.varve.client.NewTopic;
import io.varve.client.ProducerRecord;
import io.varve.client.Serde;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.it.cluster.ClusterView;
import io.varve.it.process.OperatorCommand;
import io.varve.testkit.VarveCluster;
import io.varve.testkit.VarveServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

/** The record browser and the replication map. The tests share one browser, which is slow to start. */
@VarveCluster(brokers = 3)
@Timeout(600)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("release")
class ConsoleRecordsIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final String MARKUP = "<img src=x onerror=alert(1)><b>Grüße 日本</b>";
    private static final String JSON = """
            {"id":9007199254740993,"id":1.10,"2":1e999,"1":[],"q":"\\\\\\",]}","items":[{"<b>":"%s"},null]}""".formatted(MARKUP);

    private final Browser browser = new Browser();

    @AfterEach
    void leavePage() {
        browser.open("about:blank");
    }

    @AfterAll
    void closeBrowser() {
        browser.close();
    }

    @Test
    void shouldFilterRecordsAndShowTheirJsonUnaltered(VarveServer nodes) throws IOException {
        create(nodes, NewTopic.of("t", 3));
        try (var producer = nodes.client()
                .producer(Serde.string(), Serde.string())
                .compression(Codec.GZIP)
                .build()) {
            producer.sendSync(ProducerRecord.of("t", MARKUP, JSON)
                    .header("source", MARKUP)
                    .partition(1));
        }
        produce(nodes, 0, 3000);

        browser.open(nodes.http(1) + "#records?topic=t").sees("50 records");
        browser.tabTo("valueContains").type("GRÜSSE\n").sees("1 record; no more results", "Scanned 3,001 records");
        assertThat(marks()).isEqualTo("Grüße");
        browser.press("Expand")
                .sees(
                        "\"id\": 9007199254740993, \"id\": 1.10, \"2\": 1e999, \"1\": [], \"q\": \"\\\\\\\",]}\",",
                        "\"<b>\": \"" + MARKUP);
        assertThat(browser.script("return document.querySelectorAll('main img, main b').length"))
                .isEqualTo("0");
        assertThat(marks()).as("in the row and in the JSON view").isEqualTo("Grüße|Grüße");
        browser.press("Hex").sees("000000 3c 69 6d 67");
        browser.looksRight("record-expanded");
        browser.press("\"items\": [").sees("\"items\": [ 2 items ]");
        browser.click("\"items\": [ 2 items ]").sees("\"<b>\":");
        browser.click("More filters").click("matchCase").click("Search").sees("No records; no more results");

        browser.open(nodes.http(1) + "#records?topic=t&keyContains=IMG&headerContains=source=<")
                .sees("1 record;");
        assertThat(marks()).isEqualTo("img|source=<");
        browser.click("partition 1, offset 0").sees("Record of t", "\"id\": 9007199254740993");
        browser.click("Hex").sees("000000 3c 69 6d 67");
        browser.looksRight("record-linked");
        browser.press("Browse from here").sees("1 record;");
        browser.press("partition 1, offset 0").sees("Record of t");
        browser.open(nodes.http(1) + "#record?topic=t&partition=1&offset=1").sees("no record at offset 1");

        // A read that the node does not answer stands in for a long search.
        browser.script("""
                const real = fetch;
                window.fetch = (url, request) => {
                  if (!url.endsWith('/Read')) return real(url, request);
                  window.fetch = real;
                  window.held = request.signal;
                  return new Promise((_, fail) => held.addEventListener('abort', fail));
                };
                location.hash = 'records?topic=t&valueContains=number+2999'""");
        browser.until("'held' in window");
        browser.click("Stop").sees("No records; the search can continue", "Scanned 0 records");
        assertThat(browser.script("return held.reason.name")).isEqualTo("AbortError");
        browser.press("Continue").sees("1 record; no more results");
    }

    @Test
    void shouldHighlightAMatchWhereverAndHoweverItIsStored(VarveServer nodes) throws IOException {
        create(nodes, NewTopic.of("t", 1));
        try (var producer =
                nodes.client().producer(Serde.string(), Serde.string()).build()) {
            List.of(
                            "x".repeat(5000) + " the needle (ä.*) is far in",
                            "{\"a\":\"NEEDLE (\\u00C4.*)\"}",
                            "\0\1needle (ä.*)",
                            "needle (ä)")
                    .forEach(value -> producer.sendSync(ProducerRecord.of("t", value)));
        }

        browser.open(nodes.http(1) + "#topic?topic=t&from=oldest&valueContains=needle+(%C3%A4.*)")
                .sees("3 records;", "is far in");

        assertThat(marks()).isEqualTo("needle (ä.*)|NEEDLE (\\u00C4.*)|needle (ä.*)");
        browser.click("Size").looksRight("records-highlighted");
        assertThat(browser.sees("3 records;")).containsSubsequence("offset 2", "offset 1", "offset 0");
    }

    @Test
    void shouldGiveValuesTheRoomAndWrapThemBetweenTheirNumbersAndWords(VarveServer nodes) throws IOException {
        create(nodes, NewTopic.of("t", 1));
        try (var producer =
                nodes.client().producer(Serde.string(), Serde.string()).build()) {
            producer.sendSync(ProducerRecord.of(
                    "t", "{" + "\"amountInCents\":1234567890123,\"on\":\"2026-01-31\",".repeat(5) + "\"a\":0}"));
        }

        assertThat(browser.open(nodes.http(1) + "#records?topic=t").sees("1 record;"))
                .doesNotContain("(null)", "Headers");

        browser.looksRight("records-wrapped");
        assertThat(browser.script("""
                const width = selector => document.querySelector(selector).offsetWidth;
                return Math.round(100 * width('td.record-value') / width('.records table'))"""))
                .asInt()
                .as("the values' percentage of the table's width")
                .isGreaterThan(55);
        assertThat(browser.script("""
                const value = document.querySelector('td.record-value pre');
                const broken = new Set();
                for (let width = 200; width < 400; width += 7) {
                  value.style.width = `${width}px`;
                  const texts = document.createTreeWalker(value, NodeFilter.SHOW_TEXT);
                  while (texts.nextNode()) {
                    for (const word of texts.currentNode.data.matchAll(/[\\w-]+/g)) {
                      const range = new Range();
                      range.setStart(texts.currentNode, word.index);
                      range.setEnd(texts.currentNode, word.index + word[0].length);
                      if (range.getClientRects().length > 1) broken.add(word[0]);
                    }
                  }
                }
                return [...broken].join()"""))
                .as("the words and numbers that span two lines")
                .isEmpty();
    }

    @Test
    void shouldShowTheWholeAndTheLocalSizeOfATieredTopic(VarveServer nodes) {
        create(nodes, NewTopic.of("t", 1));
        // These nodes have no remote store, so the tiers are added to their response.
        browser.open(nodes.http(1) + "#topics").script("""
                const real = fetch;
                window.fetch = async (url, request) => {
                  const response = await real(url, request);
                  if (!url.endsWith('/DescribeTopics')) return response;
                  const { topics: [topic] } = await response.json();
                  const tiers = { remoteSizeBytes: 26 << 20, totalSizeBytes: 27 << 20 };
                  return Response.json({ topics: [{ ...topic, tiered: true, partitions: [{ ...topic.partitions[0], sizeBytes: 4 << 20, tiers }] }] });
                }""");

        browser.sees("27 MiB (4 MiB local)");
        browser.click("t")
                .clickTab("Details")
                .sees("Size 27 MiB Local size 4 MiB Remote size 26 MiB", "27 MiB (4 MiB local)");
    }

    @Test
    void shouldListInternalPartitionsOnlyOnRequestButWarnOfTheirProblems(VarveServer nodes) throws IOException {
        browser.open(nodes.http(1) + "#groups").script("""
                const placed = { partition: 0, leader: 1, replicas: [1, 2], addingReplicas: [], removingReplicas: [] };
                const all = [{ ...placed, topic: '__hidden', internal: true, isr: [1], status: 'under-replicated' },
                  { ...placed, topic: 'own', isr: [1, 2], status: 'ok' }];
                const real = fetch;
                window.fetch = async (url, request) => {
                  const { includeInternal, filters = [] } = JSON.parse(request.body);
                  if (url.endsWith('/ListTopics'))
                    return Response.json({ topics: all.map(it => ({ name: it.topic, internal: it.internal, partitions: 1 })) });
                  if (!url.endsWith('/ListPartitions')) return real(url, request);
                  const partitions = all.filter(it => it.internal ? includeInternal : filters.length === 0);
                  return Response.json({ partitions, errors: [], nextPageToken: '' });
                }""");

        for (String page :
                List.of("topics", "node?id=1", "replication", "replication?node=1", "replication?show=problems")) {
            browser.open(nodes.http(1) + "#groups").sees("consumer group");
            assertThat(browser.open(nodes.http(1) + "#" + page)
                            .sees("Internal topics have 1 under-replicated partition"))
                    .as(page)
                    .doesNotContain("__hidden");
        }
        browser.looksRight("internal-problems");
        assertThat(browser.click("Show them").sees("__hidden:0")).doesNotContain("Internal topics have");
    }

    private String marks() {
        return browser.script("return [...document.querySelectorAll('mark')].map(it => it.textContent).join('|')");
    }

    @Test
    void shouldTailPauseAndCountWhatItSkips(VarveServer nodes) throws IOException {
        create(nodes, NewTopic.of("t", 2));
        browser.open(nodes.http(1) + "#records?topic=t").press("Live tail").sees("● Live", "No new records yet");
        produce(nodes, 0, 3);
        browser.sees("Received 3 records", "number 2");

        browser.press("Pause").sees("Paused");
        produce(nodes, 1, 1000);
        browser.sees("Received 3 records");
        browser.click("Resume").sees("Received 103 records", "number 999", "Skipped 900 offsets");
        browser.click("Pause").sees("Paused");
        browser.press("Resume").sees("● Live");
        browser.click("Expand").sees("Paused", "Collapse");
        browser.looksRight("tail");

        browser.click("More filters")
                .click("valueContains")
                .type("number 1999\n")
                .sees("● Live", "No new records yet");
        try (var producer = nodes.client()
                        .producer(Serde.string(), Serde.string())
                        .transactionalId("tail")
                        .build();
                var transaction = producer.begin()) {
            transaction
                    .send(ProducerRecord.<String, String>of("t", "aborted number 1999")
                            .partition(0))
                    .join();
        }
        produce(nodes, 0, 3000);
        assertThat(browser.sees("Received 1 record", "k1999 number 1999")).doesNotContain("Skipped", "aborted");
        browser.click("uncommitted")
                .click("Search")
                .sees("2 records; no more results", "aborted number", "aborted transaction");
    }

    @Test
    void shouldSayWhenATailMissesRecords(VarveServer nodes) throws IOException {
        create(nodes, NewTopic.of("t", 2));
        produce(nodes, 1, 1);
        browser.open(nodes.http(1) + "#records?topic=t&valueContains=number").sees("1 record;");
        // Partition 1 has no leader at first, and its offsets 1 and 2 are a corrupt batch.
        browser.script("""
                const real = window.realFetch = fetch;
                window.fetch = async (url, request) => {
                  const { partition, offset } = JSON.parse(request.body);
                  if (partition === 1 && offset < 3)
                    return Response.json({ reason: 'ERROR_REASON_CORRUPT_MESSAGE', metadata: { batchEndOffset: '3' } }, { status: 400 });
                  const response = await real(url, request);
                  if (window.hasLeader || !url.endsWith('/ListOffsets')) return response;
                  const { results } = await response.json();
                  results.find(it => it.partition === 1).error = { message: 'no leader' };
                  return Response.json({ results });
                }""");
        browser.click("Live tail").sees("Retrying", "no leader");
        browser.script("window.hasLeader = true");
        browser.sees("● Live", "A partition was unavailable");
        produce(nodes, 1, 5);
        browser.sees("Received 3 records", "Skipped 2 offsets", "a corrupt batch");
        browser.looksRight("tail-warnings");

        browser.click("Pause").script("window.fetch = realFetch");
        nodes.client().admin().deleteTopic("t").join();
        create(nodes, NewTopic.of("t", 2));
        produce(nodes, 1, 10);
        browser.click("Resume").sees("created again", "Received 10 records", "number 0");
    }

    @Test
    void shouldNeitherMissNorRepeatARecordWhenALeaderFailsDuringASearchOrATail(VarveServer nodes) {
        create(nodes, NewTopic.of("t", 3));
        IntStream.range(0, 3).forEach(partition -> produce(nodes, partition, 200));
        Pattern place = Pattern.compile("partition \\d, offset \\d+");
        String page =
                browser.open(nodes.http(1) + "#records?topic=t&from=oldest").sees("50 records;");
        List<String> found = new ArrayList<>();

        nodes.kill(3);
        for (; ; page = browser.click("Continue").sees(" records;")) {
            if (page.contains("50 records;")) { // A page that a setback has ended early is continued.
                place.matcher(page).results().map(MatchResult::group).forEach(found::add);
            }
            if (!page.contains("the search can continue")) {
                break;
            }
        }
        assertThat(found).hasSize(600).doesNotHaveDuplicates();

        nodes.restart();
        new ClusterView(nodes.client(), "t").awaitInSync();
        browser.click("Live tail").sees("● Live", "No new records yet");
        IntStream.range(0, 3).forEach(partition -> produce(nodes, partition, 5));
        browser.sees("Received 15 records");
        nodes.kill(2);
        IntStream.range(0, 3).forEach(partition -> produce(nodes, partition, 5));
        assertThat(browser.sees("● Live", "Received 30 records")).doesNotContain("Skipped");
    }

    @Test
    void shouldFindARecordBeforeTheEndTimeThatArrivedAfterANewerOne(VarveServer nodes) {
        create(nodes, NewTopic.of("t", 1));
        long noon = Instant.parse("2026-01-31T12:00:00Z").toEpochMilli();
        try (var producer =
                nodes.client().producer(Serde.string(), Serde.string()).build()) {
            List.of(1, 9, 2, 8)
                    .forEach(second -> producer.sendSync(ProducerRecord.<String, String>of("t", "second " + second)
                            .timestamp(noon + 1000L * second)));
        }

        browser.open(nodes.http(1) + "#records?topic=t&until=2026-01-31+12:00:05")
                .sees("2 records; no more results", "second 1", "second 2");
    }

    @Test
    void shouldLeadFromARecordToItsWriterAndListThatClient(VarveServer nodes) throws IOException {
        create(nodes, NewTopic.of("t", 1));
        try (var client = VarveClient.builder()
                        .bootstrap(nodes.bootstrap())
                        .clientId("<b>till</b>")
                        .build();
                var producer = client.producer(Serde.string(), Serde.string()).build()) {
            producer.sendSync(ProducerRecord.of("t", "bad"));

            browser.open(nodes.http(1) + "#record?topic=t&partition=0&offset=0")
                    .click("Who wrote it?")
                    .sees("Producer id", "<b>till</b> grpc", "127.0.0.1 varve-java");
            browser.looksRight("writer");
            browser.click("Clients").click("topic").type("t\n").sees("<b>till</b> grpc", "open connection");
            browser.looksRight("clients");
        }
    }

    @Test
    void shouldFitTheReadsOfASearchToTheSizeOfTheRecords(VarveServer nodes) {
        // In this log, 10,000 records of 1 MiB precede 100,000 of 100 bytes, and none matches.
        String[] figures = browser.open(nodes.http(1) + "#topics").script("""
                const real = fetch;
                const reads = [];
                window.fetch = async (url, request) => {
                  const { queries, offset, maxRecords, maxBytes = 1 << 20 } = JSON.parse(request.body);
                  if (queries) return Response.json({ results: [{ offset: queries[0].end ? 110000 : 0 }] });
                  if (!url.endsWith('/Read')) return real(url, request);
                  const size = offset < 10000 ? 1 << 20 : 100;
                  const count = Math.min(maxRecords, Math.ceil(maxBytes / size));
                  if (size === 100) reads.push(maxBytes);
                  return Response.json({ records: [], nextOffset: offset + count, scannedRecords: count, scannedBytes: count * size });
                };
                return import('/console/search.js').then(async ({ Search }) => {
                  const search = await Search.open({ topic: 't', partition: '0', key: 'k' });
                  await search.page(() => {});
                  return [reads[0], reads.length, Math.round(search.reader.scannedBytes / 2 ** 20), search.left].join();
                })""").split(",");

        assertThat(figures[0]).asInt().as("bytes of the first read").isLessThan(32 << 10);
        assertThat(figures[1]).asInt().as("reads of small records").isLessThan(50);
        assertThat(figures[2]).asInt().as("MiB scanned").isBetween(1024, 1060);
        assertThat(figures[3]).asInt().as("offsets left").isBetween(8940, 9300);
    }

    @Test
    void shouldCopyAndSaveWhatIsShown(VarveServer nodes, @TempDir Path directory) throws IOException {
        create(nodes, NewTopic.of("t", 1));
        long now = System.currentTimeMillis();
        try (var producer =
                nodes.client().producer(Serde.string(), Serde.string()).build()) {
            producer.sendSync(ProducerRecord.<String, String>of("t", "grün").timestamp(now));
            producer.sendSync(ProducerRecord.<String, String>of("t", "before the searched time")
                    .timestamp(now - 7_200_000));
        }
        String line = """
                {"topic":"t","partition":0,"offset":0,"timestampMs":%s,"key":null,"headers":[],"value":"grün"}
                """.formatted(now);
        browser.cdp("Browser.setDownloadBehavior", Map.of("behavior", "allow", "downloadPath", directory.toString()));
        browser.cdp(
                "Browser.grantPermissions",
                Map.of("permissions", List.of("clipboardReadWrite", "clipboardSanitizedWrite")));

        for (Function<String, Browser> use : List.<Function<String, Browser>>of(browser::click, browser::press)) {
            browser.open("about:blank")
                    .open(nodes.http(1) + "#records?topic=t&from=time&at=-1h")
                    .sees("1 record;");
            browser.script("const real = Date.now; Date.now = () => real() + 2 * 3600_000");
            use.apply("Download shown");
            takeDownload(directory.resolve("t.jsonl"), line);
            use.apply("Download all matches").sees("Saved 1 record");
            takeDownload(directory.resolve("t.jsonl"), line);
            browser.looksRight("download");

            use.apply("partition 0, offset 0").sees("Record of t", "grün");
            use.apply("Download");
            takeDownload(directory.resolve("t-0-0.jsonl"), line);
            use.apply("Copy").sees("Copied.");
            assertThat(browser.script("return navigator.clipboard.readText()")).isEqualTo("grün");
            use.apply("Hex");
            use.apply("Copy").sees("Copied as hexadecimal.");
            assertThat(browser.script("return navigator.clipboard.readText()")).isEqualTo("67 72 c3 bc 6e");
            use.apply("Save");
            takeDownload(directory.resolve("t-0-0-value.bin"), "grün");
        }
    }

    @Test
    void shouldDownloadWhatTheCommandProducesAgainByteForByte(VarveServer nodes, @TempDir Path directory)
            throws IOException {
        for (String topic : List.of("t", "copy")) {
            create(nodes, NewTopic.of(topic, 1).config("retention.ms", -1).config("max.message.bytes", 2 << 20));
        }
        byte[][] payloads = {
            null, {}, {0}, {-1, 0, -2}, {-19, -96, -128}, "\ufeffa\r\n\u2028😀".getBytes(UTF_8), JSON.getBytes(UTF_8)
        };
        produce(nodes, 0, 600);
        try (var producer = nodes.client().producer().compression(Codec.ZSTD).build()) {
            for (int i = 0; i < payloads.length; i++) {
                producer.sendSync(ProducerRecord.of("t", payloads[i], payloads[i])
                        .header(new Header("ü", payloads[i]))
                        .header("ü", "again")
                        .timestamp(100 - i));
            }
            producer.sendSync(ProducerRecord.of("t", "ä".repeat(1 << 19).getBytes(UTF_8)));
        }
        browser.cdp("Browser.setDownloadBehavior", Map.of("behavior", "allow", "downloadPath", directory.toString()));
        Path file = directory.resolve("t.jsonl");

        browser.open(nodes.http(1) + "#records?topic=t").sees("50 records", "(null)", "(empty)", "(hex) ff 00 fe");
        browser.press("Download all matches").sees("Saved 608 records");
        List<String> all = lines(file, 608);
        try (var command = OperatorCommand.start(
                nodes.bootstrap(),
                directory.resolve("log"),
                List.of("produce", "copy", "-f", "jsonl", "--from-file", file.toString()))) {
            await().atMost(TIMEOUT).until(() -> !command.isRunning());
            assertThat(command.exitCode()).as(command.output()).isZero();
        }

        assertThat(stored("copy", 608)).isEqualTo(stored("t", 608));
        Files.delete(file);
        browser.click("Download shown");
        assertThat(lines(file, 50)).isEqualTo(all.subList(558, 608));
        browser.click("Expand").click("Last").sees("Characters 520,001 to 524,288 of 524,288");
    }

    @Test
    void shouldMapAReassignmentAndFindOneLaggingReplicaAmongTenThousandPartitions(VarveServer nodes)
            throws IOException {
        create(nodes, NewTopic.assigned("t", List.of(List.of(1, 2))));
        try (var producer = nodes.client().producer().build()) {
            IntStream.range(0, 20).forEach(i -> producer.sendSync(ProducerRecord.of("t", new byte[500_000])));
        }
        browser.open(nodes.http(1) + "#topics").click("Replication").sees("t:0", "★ leader", "● in sync", "Moving 0");
        var placement = nodes.client().admin().placement();
        placement.move(Map.of(TopicPartition.of("t", 0), List.of(1, 3)), 1024).join();
        browser.sees("Moving 1", "leaving", "→ moving joining", " behind");
        browser.clickTab("Reassignments").sees("Partitions moving 1", "t:0 node 3", "1, 2 → 1, 3 1 KiB/s");
        browser.looksRight("reassignments");
        placement.cancel(List.of(TopicPartition.of("t", 0))).join();
        browser.sees("No reassignment is in progress");

        browser.script("""
                const partitions = Array.from({ length: 10000 }, (_, i) => {
                  const replicas = [i % 3 + 1, (i + 1) % 3 + 1, (i + 2) % 3 + 1];
                  const isMoving = i >= 2000 && i < 2300;
                  return { topic: `topic-${Math.floor(i / 1000)}`, partition: i % 1000, leader: replicas[0], replicas,
                    isr: replicas.slice(0, i === 7705 || isMoving ? 2 : 3), status: i === 7705 ? 'under-replicated' : 'ok',
                    addingReplicas: isMoving ? [replicas[2]] : [], removingReplicas: [] };
                });
                const real = fetch;
                window.fetch = async (url, request) => url.endsWith('/ListPartitions')
                  ? Response.json({ partitions, errors: [], nextPageToken: '' }) : real(url, request);
                location.hash = 'replication?at=0'""");
        browser.sees("Partitions 10,000", "▲ 1 lagging", "Moving 300");
        browser.press("Next problem").sees("7,701 to 7,750", "topic-7:705 ▲ lagging ★ leader ● in sync");
        assertThat(browser.focused()).isEqualTo("topic-7:705");
        assertThat(Integer.parseInt(browser.script("return document.querySelectorAll('*').length")))
                .isLessThan(2000);
        browser.looksRight("replication");
        browser.click("First").sees("1 to 50 of");
        browser.clickCentre("path.replica-lagging");
        browser.sees("7,701 to 7,750");
        browser.press("First").sees("1 to 50 of");
        browser.click("Next problem").sees("7,701 to 7,750");
        browser.click("filter").type("TOPIC-2\t\tm").press("Filter").sees("Partitions 300");
        browser.tabTo("filter")
                .retype("topic-7")
                .type("\t\t" + Keys.HOME)
                .click("Filter")
                .sees("Partitions 1,000");
    }

    /** Removes a download once it has this content. */
    private static void takeDownload(Path file, String content) throws IOException {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(file).content(UTF_8).isEqualTo(content));
        Files.delete(file);
    }

    /** The first records of partition 0 as the API returns them, without the page's decoding. */
    private String stored(String topic, int count) {
        return browser.script("""
                const [topic, count] = arguments;
                return import('/console/api.js').then(async ({ call }) => {
                  const all = [];
                  while (all.length < count) all.push(...(await call('Read', { topic, offset: all.length })).records);
                  return JSON.stringify(all, ['timestampMs', 'key', 'value', 'headers']);
                })""", topic, count);
    }

    private static List<String> lines(Path file, int count) {
        return await().atMost(TIMEOUT)
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> Files.readAllLines(file), lines -> lines.size() == count);
    }

    private static void create(VarveServer nodes, NewTopic topic) {
        nodes.client().admin().createTopic(topic).join();
    }

    private static void produce(VarveServer nodes, int partition, int count) {
        try (var producer =
                nodes.client().producer(Serde.string(), Serde.string()).build()) {
            for (int i = 0; i < count; i++) {
                var unused = producer.send(
                        ProducerRecord.of("t", "k" + i, "number " + i).partition(partition));
            }
        }
    }
}
