// SPDX-License-Identifier: Apache-2.0
package io.varve.it.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.varve.cli.records.Position;
import io.varve.client.NewQueue;
import io.varve.client.NewTopic;
import io.varve.client.OffsetAndMetadata;
import io.varve.client.ProducerRecord;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import io.varve.testkit.VarveServer;
import io.varve.transport.ListenerSocket;
import io.varve.transport.http.HttpReply;
import io.varve.transport.http.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.openqa.selenium.Keys;

/** Runs each action by mouse on node 1 and by keyboard on node 2, so that one of the two has to forward it. */
@Timeout(600)
@Tag("release")
class ConsoleActionsIT {
    private static final String MARKUP = "<img src=x onerror=alert(1)><b>ü</b>";
    private static final Duration WAIT = Duration.ofSeconds(90);

    private static Browser browser;
    private static VarveServer nodes;
    private static VarveClient client;

    @BeforeAll
    static void start() {
        browser = new Browser();
        nodes = VarveServer.start(2, Map.of("console.actions", "true"));
        client = nodes.client();
    }

    @AfterAll
    static void stop() {
        try (VarveServer started = nodes;
                Browser opened = browser) {
            // Either is null if the start failed.
        }
    }

    @Test
    void shouldCreateConfigureAndDeleteATopic() throws IOException {
        open(1, "topics")
                .click("Create topic")
                .click("topic")
                .type("orders")
                .click("retention.ms")
                .type("soon");
        browser.click("Create").sees("✖", "soon");
        browser.looksRight("create-topic");
        browser.click("retention.ms").retype("2").click("Create").sees("has no unit", "2d for days");
        browser.click("retention.ms").retype("1D 12h").click("Create").sees("Created topic orders", "Retention 1.5 d");
        browser.click("Configure")
                .click("retention.bytes")
                .type("1.5 gib")
                .click("Preview")
                .sees("retention.bytes -1 1536MiB", "permanently delete");
        browser.looksRight("configure-topic");
        browser.click("Apply").sees("The name does not match");
        browser.type("orders").click("Apply").sees("Changed 1 config", "or 1.5 GiB per partition");
        browser.click("Add partitions").until("document.activeElement.name === 'partitions'");
        browser.type("2\torders").looksRight("add-partitions");
        browser.click("Add").sees("now has 2 partitions", "orders:1");
        browser.looksRight("topic-actions");
        browser.click("Delete topic").type("orders").looksRight("delete-topic");
        browser.click("Delete").sees("Deleted topic orders", "Create topic");

        open(2, "topics").press("Create topic").sees("More configs");
        browser.type("orders\t3").tabTo("retention.ms").type("1h\n").sees("Created topic orders", "orders:2");
        browser.press("Configure").tabTo("retention.ms").retype("\n").sees("retention.ms 1h 7d");
        browser.press("Apply").sees("Changed 1 config");
        browser.press("Add partitions").until("document.activeElement.name === 'partitions'");
        browser.type("4\torders\n").sees("orders:3");
        browser.press("Delete topic").type("Orders\n").sees("The name does not match");
        assertThat(browser.type(Keys.ESCAPE.toString()).focused()).isEqualTo("Delete topic");
        browser.type("\n").type("orders\n").sees("Deleted topic orders");

        List.of("CreateTopics", "AlterTopicConfigs", "CreatePartitions", "DeleteTopics")
                .forEach(call -> auditedOnce(call, "topic:orders"));
        assertThat(nodes.log(1)).containsPattern("console-action.*CreateTopics.*INVALID_CONFIG");
    }

    @Test
    void shouldAddPartitionsToACompactedTopicOnlyByForce() {
        client.admin()
                .createTopic(NewTopic.of("table", 1).config("cleanup.policy", "compact"))
                .join();

        open(1, "topic?topic=table").click("Add partitions").sees("Force, although");
        browser.type("2\t\ttable\n").sees("is compacted");
        browser.click("force").click("Add").sees("now has 2 partitions");
    }

    @Test
    void shouldProduceExactlyTheBytesThatWereEntered() throws IOException {
        topic("events");
        open(1, "topic?topic=events")
                .click("Produce record")
                .type("ff 00\t{\"a\":\n1")
                .click("Hex");
        browser.click("headers")
                .type("h=a=ü")
                .tabTo("timestamp")
                .type("-1h")
                .click("value")
                .type("\t\tJ");
        browser.click("Produce").sees("The value is not valid JSON");
        browser.click("value")
                .type("}")
                .click("Produce")
                .sees("Produced to events:0 at offset 0", "1 record;", "h=a=ü");
        browser.looksRight("produce");
        open(2, "topic?topic=events")
                .press("Produce record")
                .type("k\t\t\tN")
                .press("Produce")
                .sees("at offset 1");
        browser.press("Show the record").sees("1 record; no more results");

        assertThat(browser.script("""
                return import('/console/api.js').then(api => api.call('Read', {topic: 'events'})).then(read =>
                  read.records.map(it => [it.key, it.value ? atob(it.value) : typeof it.value, it.headers.map(h => h.value)]).join(' '))""")).isEqualTo("/wA=,{\"a\":\n1},YT3DvA== aw==,undefined,");
        auditedOnce("Append", "topic:events");
        open(1, "topic?topic=events&tab=details").sees("Throughput");
        readsTheChartByKeyboardAndMouse("throughput-chart");
    }

    @Test
    void shouldResetAnEmptyGroupToThePreviewedOffsetsAndShowItsNamesAsText() throws IOException {
        topic("bills");
        produce("bills", 10);
        client.admin()
                .groups()
                .alterOffsets(MARKUP, Map.of(TopicPartition.of("bills", 0), OffsetAndMetadata.of(4)))
                .join();
        try (var named = VarveClient.builder()
                        .bootstrap(nodes.bootstrap())
                        .clientId("<b>client</b>")
                        .build();
                var member =
                        named.consumer().group(MARKUP).startFrom(Start.EARLIEST).build()) {
            topic("silent");
            member.subscribe(List.of("silent"));
            await().atMost(WAIT)
                    .pollInSameThread()
                    .until(() -> member.poll(Duration.ofMillis(100)).isEmpty()
                            && !member.assignment().isEmpty());
            open(1, "groups").click(MARKUP).sees("<b>client</b>");
            browser.click("Reset offsets")
                    .click("bills")
                    .click("End")
                    .click("Preview")
                    .sees("The group has 1 member");
            hasNoMarkup();
        }
        browser.sees("▲ empty");
        browser.click("Preview").sees("bills:0 4 10 +6", "Type " + MARKUP);
        hasNoMarkup();
        browser.looksRight("reset-offsets");
        produce("bills", 5);
        browser.type(MARKUP).click("Reset").sees("Reset the offsets of 1 partition", "10 15 unassigned");

        open(2, "groups").press(MARKUP).press("Reset offsets").sees("Reset to");
        browser.type("b\t\tS").tabTo("at").type("-1\n").sees("bills:0 10 9 -1");
        browser.tabTo("at").retype("-3\n").sees("bills:0 10 7 -3");
        browser.type(MARKUP + "\n").sees("7 15 unassigned");
        readsTheChartByKeyboardAndMouse("lag-chart");
        auditedOnce("ResetOffsets", "group:" + MARKUP);
    }

    @Test
    void shouldListDeadLettersAndRedriveOnlyThePreviewedOnes() throws IOException {
        topic("mails");
        topic("copies");
        client.admin().queues().create(NewQueue.of("mailers", "mails")).join();
        produce("mails", 1);
        try (var worker =
                client.queueConsumer().group("mailers").topics("mails").build()) {
            worker.receive(1, WAIT).get(0).reject("bounced").join();
            open(1, "queue?queue=mailers").sees("Backlog 0");
            browser.click("Redrive dead letters")
                    .type("2999-01-01")
                    .click("Preview")
                    .sees("is in the future");
            browser.click("since").retype("1h\tcopies").click("Preview").sees("1 dead letter from dlq.mailers");
            browser.looksRight("redrive");
            produce("mails", 1);
            worker.receive(1, WAIT).get(0).reject("late").join();
            awaitDeadLetters(2);
            browser.type("mailers").click("Redrive").sees("Redrove 1 dead letter");
            assertThat(browser.sees("Dead letters ✖ 1", "mails:0, offset 1 1 late record"))
                    .doesNotContain("bounced");

            worker.receive(1, WAIT).get(0).reject("again").join();
            awaitDeadLetters(3);
            open(2, "queue?queue=mailers").sees("Backlog 0", "again record");
            client.admin()
                    .deleteRecords(Map.of(TopicPartition.of("mails", 0), 1L))
                    .join();
            browser.press("Redrive dead letters")
                    .type("\n")
                    .sees("1 dead letter from", "1 dead letter will be copied to the original topic");
            browser.type("mailers\n").sees("Redrove 2 dead letters.");
            worker.receive(1, WAIT).get(0).ack().join();
        }
        auditedOnce("Redrive", "group:mailers");
        assertThat(nodes.log(1)).containsPattern("console-action.*Redrive.*topic:copies");
    }

    @Test
    void shouldAbortATransaction() throws IOException {
        topic("debits");
        for (int node : List.of(1, 2)) {
            try (var producer = client.producer(Serde.string(), Serde.string())
                    .transactionalId("bank")
                    .transactionTimeout(Duration.ofMinutes(10))
                    .build()) {
                var transaction = producer.begin();
                transaction.send(ProducerRecord.of("debits", "100")).join();
                open(node, "transaction?id=bank").sees("ongoing");
                if (node == 1) {
                    browser.click("Abort transaction").type("bank").looksRight("abort");
                    browser.click("Abort");
                } else {
                    browser.press("Abort transaction").type("bank\n");
                }
                browser.sees("Aborted the transaction of bank", "an operator");
                assertThatThrownBy(transaction::commit).isInstanceOf(VarveException.class);
            }
        }
        auditedOnce("AbortTransaction", ":bank");
    }

    @Test
    void shouldRegisterCompareConfigureAndDeleteSchemas() throws IOException {
        SchemaPages pages = new SchemaPages(browser, nodes);
        pages.evolveASubject();
        pages.warnAboutAHarmfulChange();
        pages.pageThroughSubjects();

        assertThat(nodes.log(1)).containsPattern("console-action.*DeleteSchemas.*subject:pallet.*OK");
    }

    @Test
    void shouldEncodeAndDecodeRecordsWithTheirSchemas() throws IOException {
        SchemaPages pages = new SchemaPages(browser, nodes);
        pages.encodeAndDecodeRecords();
        pages.searchDecodedText();
        pages.decodeADeadLetter();
    }

    @Test
    void shouldLetNoOtherOriginTriggerAnAction() throws IOException {
        topic("kept");
        String console = nodes.http(1).resolve("/").toString();
        String delete = console + "console/api/DeleteTopics";
        String post = """
                const [url, type, mode] = arguments;
                return fetch(url, {method: 'POST', mode, headers: {'Content-Type': type}, body: '{"names":["kept"]}'})
                  .then(response => response.status, () => 'blocked')""";
        HttpReply page = HttpReply.of(200, "text/html", """
                <iframe src="%s#topic?topic=kept"></iframe>
                <form method=post enctype=text/plain action="%s"><input name='{"names":["kept","' value='"]}'><button>Go</button></form>
                """.formatted(console, delete));
        try (HttpServer other = HttpServer.start(
                ListenerSocket.plain(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0)),
                (call, body) -> CompletableFuture.completedFuture(page))) {
            for (String host : List.of("127.0.0.1", Browser.REBOUND_HOST)) {
                browser.open("http://" + host + ":" + other.port());
                assertThat(browser.frameText()).doesNotContain("Varve");
                assertThat(browser.script(post, delete, "application/json", "cors"))
                        .isEqualTo("blocked");
                browser.script(post, delete, "text/plain", "no-cors");
                browser.click("Go").sees("the Origin header of this request names another site");
            }
        }
        // After DNS rebinding, a page has the console's origin but not its Content-Security-Policy, like this one.
        browser.open("http://" + Browser.REBOUND_HOST + ":" + nodes.http(1).getPort() + "/health/live");
        assertThat(browser.script(post, "/console/api/DeleteTopics", "application/json", "cors"))
                .isEqualTo("403");
        assertThat(browser.open(console).script(post, delete, "text/plain", "cors"))
                .isEqualTo("403");

        assertThat(client.admin().describeTopic("kept").join().name()).isEqualTo("kept");
        assertThat(browser.script(post, delete, "application/json", "cors")).isEqualTo("200");
    }

    @Test
    void shouldReadTimesAsTheCliDoes() {
        Instant now = Instant.parse("2026-06-01T00:00:00Z");
        String parse = """
                return import('/console/format.js').then(format => {
                  const real = Date.now;
                  Date.now = () => arguments[1];
                  try { return String(format.parseTime(arguments[0])) } catch { return 'invalid' } finally { Date.now = real }
                })""";
        open(1, "topics");
        for (String text :
                ("NOW|@-1h30m|-1.5H|-2w|-1_000 ms|-5000us|-1M|-5|@1767225600|1767225600000|1767225600000001|1767225600000000000|2026|"
                                + "2026-01-31|2026-02-30|2026-01-31 12:00|2026-01-31t12:00:00.0001z|2026-01-31 12:00 +05:30|2026-01-31T12:00-08|")
                        .split("[|]", -1)) {
            assertThat(browser.script(parse, text, now.toEpochMilli()))
                    .as(text)
                    .isEqualTo(Position.parseTime(text, now)
                            .map(time -> "" + time.toEpochMilli())
                            .orElse("invalid"));
        }
    }

    private static Browser open(int node, String page) {
        return browser.open(nodes.http(node) + "#" + page);
    }

    private static void topic(String name) {
        client.admin().createTopic(NewTopic.of(name, 1)).join();
    }

    private static void produce(String topic, int records) {
        try (var producer = client.producer(Serde.string(), Serde.string()).build()) {
            for (int i = 0; i < records; i++) {
                producer.sendSync(ProducerRecord.of(topic, "record"));
            }
        }
    }

    private static void readsTheChartByKeyboardAndMouse(String name) throws IOException {
        String isNow = "document.querySelector('[role=slider]').ariaValueText.startsWith('now')";
        browser.tabTo("").type(Keys.HOME.toString()).until("!" + isNow);
        browser.type(Keys.END.toString()).until(isNow);
        await().atMost(WAIT).until(() -> {
            browser.clickCentre("[role=slider]"); // An update may move the chart away from the pointer.
            return browser.script("return " + isNow).equals("false");
        });
        browser.looksRight(name);
    }

    private static void awaitDeadLetters(int count) {
        browser.until(
                "import('/console/search.js').then(it => it.Search.open({topic: 'dlq.mailers'})).then(it => it.left === "
                        + count + ")");
    }

    private static void hasNoMarkup() {
        assertThat(browser.script("return document.querySelectorAll(':is(main, dialog) :is(img, b)').length"))
                .isEqualTo("0");
    }

    /** Each node has one line, so previews and unconfirmed attempts have none. */
    private static void auditedOnce(String call, String resource) {
        List<String> parts = List.of("console-action", "User:ANONYMOUS", call, resource, "\"OK\"");
        for (int node : List.of(1, 2)) {
            await().atMost(WAIT)
                    .pollDelay(Duration.ZERO)
                    .untilAsserted(() -> assertThat(nodes.log(node)
                                    .lines()
                                    .filter(line -> parts.stream().allMatch(line::contains)))
                            .hasSize(1));
        }
    }
}
