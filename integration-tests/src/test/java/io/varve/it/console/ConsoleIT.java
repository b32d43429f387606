// SPDX-License-Identifier: Apache-2.0
package io.varve.it.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.NewQueue;
import io.varve.client.NewTopic;
import io.varve.client.ProducerRecord;
import io.varve.client.Serde;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.it.load.Sensor;
import io.varve.it.load.Shop;
import io.varve.it.mqtt.Device;
import io.varve.testkit.VarveCluster;
import io.varve.testkit.VarveServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URLEncoder;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.openqa.selenium.Keys;

@VarveCluster(brokers = 3)
@Timeout(600)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("release")
class ConsoleIT {
    private static final String MARKUP = "<img src=x onerror=alert(1)><b>Grüße 日本</b>";

    @Test
    void shouldFollowAClusterFromEmptyToBusyToOneWithADeadNode(VarveServer nodes) throws IOException {
        try (Browser browser = new Browser()) {
            browser.open(nodes.http(1).toString()).sees("● healthy", "3 of 3", "No topics yet");
            browser.looksRight("empty");
            foldsUnprotectedNoticesIntoOneLine(browser);
            browser.press("Access").sees("There are no users");
            browser.looksRight("users-empty");
            browser.press("Roles").sees("There are no roles");
            browser.press("ACLs").sees("ACLs are ignored", "There are no ACLs");
            browser.press("Quotas").sees("There are no quotas");
            browser.click("Replication").click("Reassignments").sees("No reassignment is in progress");
            browser.press("Transactions").sees("There are no open transactions");
            browser.press("Queues").sees("There are no queues");
            browser.click("Cluster").click("What would a disaster lose?").sees("BACKUP_DISABLED", "none known");
            browser.looksRight("protection");
            MirrorPages.check(browser);
            try (Shop shop = new Shop(nodes.client())) {
                browser.press("Groups").sees("billing", "stable", "audit");
                browser.looksRight("groups");
                browser.press("audit").sees("orders:0", "unassigned");
                browser.until("/peak [1-9]/.test(document.querySelector('figure').innerText)");
                browser.looksRight("group");
                browser.press("Topics").sees("payments");
                browser.until("/orders.*KiB.s/.test(document.body.innerText)");
                browser.looksRight("topics");
                assertThat(browser.click("Read-only").sees("console.actions: true"))
                        .doesNotContain("Create topic");
                browser.click("Close");
                showsATopicOnItsTabs(browser);
                countsInternalTopicsAlike(browser);
                browser.click("Cluster").sees("KiB/s", "● healthy");
                browser.until("/p99 [\\d.]+ m?s/.test(document.querySelectorAll('figure')[1].innerText)");
                browser.looksRight("busy");
                assertThat(browser.open(nodes.http(1) + "?reloaded").sees("Throughput"))
                        .as("the first rendering has the history")
                        .containsPattern("peak [\\d.]+ KiB/s");
                browser.tabTo("Pause updates")
                        .tabTo("")
                        .type(Keys.ARROW_LEFT.toString())
                        .sees(" UTC");
                browser.tabTo("node 3");

                nodes.kill(3);

                browser.sees(
                        "unhealthy", "node 3 ✖ down", "BROKER_DOWN", "Next:", "The history of node 3 is not included");
                assertThat(browser.focused())
                        .as("updates leave the keyboard where it is")
                        .isEqualTo("node 3");
                browser.looksRight("dead-node");
                browser.type("\n").sees("Node 3", "BROKER_DOWN");
                browser.press("Topics").press("orders").click("Details").sees("orders:0 ▲ under-replicated");
                browser.looksRight("topic");
                browser.press("orders:0").sees("node 3 ✖ down", "node 1 ● in sync");
                browser.looksRight("partition");
                browser.click("Replication").sees("orders:0", "✖ down ▲ under-replicated");
                browser.looksRight("replication-dead-node");
            }
            agreesWithHealthWithoutAQuorum(browser, nodes);
        }
    }

    private static void agreesWithHealthWithoutAQuorum(Browser browser, VarveServer nodes) throws IOException {
        nodes.kill(2);
        String cluster = browser.click("Cluster").sees("Stale metadata", "1 of 3", "Show all partitions with problems");
        assertThat(cluster).containsPattern("Leader Replicas In sync \\w+:\\d ✖ offline none");
        browser.looksRight("no-quorum");
        Matcher offline = Pattern.compile("Offline (\\d+)").matcher(cluster);
        assertThat(offline.find()).isTrue();

        Matcher mapped = Pattern.compile("Offline ✖ (\\d+) \\+ (\\d+) internal")
                .matcher(browser.click("Replication").sees("✖ down ✖ down ✖ offline", " internal Moving"));
        assertThat(mapped.find()).isTrue();
        assertThat(Integer.parseInt(mapped.group(1)) + Integer.parseInt(mapped.group(2)))
                .hasToString(offline.group(1));
        browser.click("Topics").sees(" of 6 offline");
        assertThat(browser.click("Queues").sees("packers", "unknown")).doesNotContain(" none");

        browser.click("Cluster").sees("unhealthy");
        nodes.kill(1);
        browser.sees("This node is not responding", "Showing data from", "Health unknown Nodes alive unknown");
        browser.looksRight("own-node-dead");
        assertThat(browser.script("return document.querySelector('[role=alert] a').href"))
                .contains(":" + nodes.http(2).getPort() + "/#cluster");
    }

    /** Test nodes listen only on loopback, so the notices are added to the node's response. */
    private static void foldsUnprotectedNoticesIntoOneLine(Browser browser) throws IOException {
        browser.script("""
                const real = window.realFetch = fetch;
                window.fetch = async (url, request) => {
                  const response = await real(url, request);
                  if (!url.endsWith('/DescribeCluster')) return response;
                  const notices = [1, 2, 3].flatMap(id => [7171, 7180].map(port => ({ reason: 'UNPROTECTED', subject: `broker=${id}`,
                    message: `node ${id}: any client that can reach its port ${port} has full access`, nextStep: 'set security: on' })));
                  return Response.json({ ...await response.json(), notices });
                }""");
        assertThat(browser.sees("▲ UNPROTECTED access to 3 nodes"))
                .containsOnlyOnce("UNPROTECTED")
                .doesNotContain("any client");
        browser.looksRight("unprotected");
        assertThat(browser.click("▲ UNPROTECTED access to 3 nodes").sees("node 3: any client"))
                .containsOnlyOnce("Next:");
        browser.script("window.fetch = realFetch");
    }

    private static void showsATopicOnItsTabs(Browser browser) throws IOException {
        browser.press("orders").sees("Topic orders", "50 records", "honey", "source=web");
        browser.looksRight("records");
        assertThat(browser.click("Details").sees("Retention 1 d", "orders:5 ● ok"))
                .containsPattern("Records [1-9][\\d,]* Size");
        browser.looksRight("topic-details");
        browser.clickTab("Groups").sees("Lag in this topic", "audit", "billing", "packers");
        browser.looksRight("topic-groups");
        browser.clickTab("Configs").sees("retention.ms 86400000 (1d) this topic", "cleanup.policy delete default");
        browser.looksRight("topic-configs");
        browser.click("Topics")
                .click("returns")
                .clickTab("Groups")
                .sees("No consumer group that you may see reads this topic");
    }

    /** The shop's topics have 10 partitions, and its dead-letter topic may have been created too. */
    private static void countsInternalTopicsAlike(Browser browser) {
        String topics = browser.click("Topics").sees("Partitions: ", " internal");
        Matcher counts = Pattern.compile("Topics: (\\d \\+ \\d internal) Partitions: (1\\d \\+ \\d+ internal)")
                .matcher(topics);
        assertThat(counts.find()).as(topics).isTrue();
        assertThat(topics).doesNotContain("__consumer_offsets");
        browser.click("internal").click("Filter").sees("__consumer_offsets");
        browser.click("Cluster").sees("Topics " + counts.group(1), "Partitions " + counts.group(2));
        assertThat(browser.click("node 1").sees("orders:")).doesNotContain("__consumer_offsets");
        browser.click("internal").click("Filter").sees("__consumer_offsets:0");
        browser.click("Replication").sees("Partitions " + counts.group(2), "orders:0");
    }

    @Test
    void shouldFindRecordsWhoeverLeadsAndShowThemAsText(VarveServer nodes) {
        nodes.client()
                .admin()
                .createTopic(NewTopic.of("t", 3).config("retention.ms", -1))
                .join();
        long noon = Instant.parse("2026-01-31T12:00:00Z").toEpochMilli();
        try (var producer =
                nodes.client().producer(Serde.string(), Serde.bytes()).build()) {
            for (int i = 0; i < 3000; i++) {
                var unused = producer.send(ProducerRecord.of(
                                "t",
                                i == 7 ? MARKUP : "k" + i % 1000,
                                i == 8 ? new byte[] {-1, 0} : (MARKUP + "#" + i).getBytes(UTF_8))
                        .header(MARKUP, MARKUP)
                        .partition(i % 3)
                        .timestamp(noon + 1000L * i));
            }
        }
        String records = nodes.http(1) + "#records?topic=t";
        try (Browser browser = new Browser()) {
            assertThat(numbers(browser.open(records).sees("50 records")))
                    .isEqualTo(IntStream.range(0, 50).mapToObj(i -> 2999 - i).toList());
            assertThat(numbers(browser.press("Continue").sees("#2900", "50 records")))
                    .isEqualTo(IntStream.range(50, 100).mapToObj(i -> 2999 - i).toList());
            assertThat(numbers(browser.click("Previous page").sees("#2999"))).hasSize(50);
            browser.click("Continue").sees("#2900");
            browser.click("Cluster").sees("Health");
            browser.script("history.back()");
            assertThat(numbers(browser.sees("#2900")))
                    .as("Back keeps the place")
                    .hasSize(50);
            assertThat(numbers(browser.click("More filters")
                            .click("key")
                            .type("k42\n")
                            .sees("3 records; no more results")))
                    .containsExactly(2042, 1042, 42);
            assertThat(numbers(browser.click("Value").sees("3 records"))).containsExactly(42, 1042, 2042);
            assertThat(numbers(browser.press("Partition").type("\n").sees("3 records")))
                    .containsExactly(2042, 1042, 42);
            assertThat(browser.script("return document.querySelector('[aria-sort=descending]').textContent"))
                    .isEqualTo("Partition");
            assertThat(numbers(browser.open(records + "&partition=1&from=offset&at=998")
                            .sees("2 records; no more results")))
                    .containsExactly(2995, 2998);
            assertThat(numbers(browser.open(records + "&from=time&at=2026-01-31+12:49:56")
                            .sees("4 records; no more results")))
                    .containsExactly(2996, 2997, 2998, 2999);
            assertThat(numbers(
                            browser.open(records + "&until=2026-01-31+12:00:03").sees("3 records; no more results")))
                    .containsExactly(2, 1, 0);
            browser.open(records + "&from=oldest&key=" + URLEncoder.encode(MARKUP, UTF_8))
                    .sees("1 record; no more results", MARKUP + " " + MARKUP + "#7 " + MARKUP + "=" + MARKUP);
            assertThat(browser.script("return document.querySelectorAll('main img, main b').length"))
                    .isEqualTo("0");
            browser.open(records + "&key=k8").sees("(hex) ff 00");
            browser.open(records + "&from=time&at=2026-02-30").sees("\"2026-02-30\" is not a valid time");
            browser.open(records + "&from=offset&at=1.5").sees("\"1.5\" is not a valid offset");
            browser.open(records + "&from=oldest&partition=0").sees("50 records");
            nodes.client()
                    .admin()
                    .deleteRecords(Map.of(TopicPartition.of("t", 0), 999L))
                    .join();
            browser.press("Continue").sees("#2997", "no more results");
            fitsTheLongestTopicName(browser, nodes);
            browser.open(records + "ypo").sees("there is no topic typo");
            parsesTimes(browser, noon);
        }
    }

    private static void parsesTimes(Browser browser, long noon) {
        for (String time : List.of(
                "@2026-01-31T12:00:00Z",
                " 2026-01-31 12:00:00.000 UTC",
                "2026-01-31t13:00+01:00",
                "2026-01-31 07:00:00,0 -0500")) {
            assertThat(browser.script(
                            "return import('/console/format.js').then(it => String(it.parseTime(arguments[0])))", time))
                    .as(time)
                    .isEqualTo("" + noon);
        }
    }

    private static void fitsTheLongestTopicName(Browser browser, VarveServer nodes) {
        String longest = "n".repeat(249);
        nodes.client().admin().createTopic(NewTopic.of(longest, 1)).join();
        browser.click("Topics").sees(longest);
        browser.until("document.querySelector('tbody th').offsetWidth < 500");
    }

    @Test
    void shouldShowTheBacklogTheLocksAndTheDeadLettersOfAQueue(VarveServer nodes) throws IOException {
        VarveClient client = nodes.client();
        client.admin().createTopic(NewTopic.of("mails", 1)).join();
        client.admin()
                .queues()
                .create(NewQueue.of("mailers", "mails")
                        .config("share.record.lock.duration.ms", "600000")
                        .config("share.partition.max.record.locks", "1"))
                .join();
        try (var producer = client.producer(Serde.string(), Serde.string()).build()) {
            List.of(MARKUP, "busy", "slow", "next").forEach(to -> producer.sendSync(ProducerRecord.of("mails", to)));
        }
        Duration wait = Duration.ofSeconds(90);
        try (Browser browser = new Browser()) {
            browser.open(nodes.http(1) + "#queues").sees("mailers 4 ▲ no workers 0 0 dlq.mailers");
            // It ends with the client.
            var worker = client.queueConsumer().group("mailers").topics("mails").build();
            worker.receive(1, wait).get(0).reject("why " + MARKUP).join();
            worker.receive(1, wait).get(0).retryAfter(Duration.ofHours(1)).join();
            assertThat(worker.receive(1, wait)).hasSize(1);
            browser.sees("mailers 3 ▲ stalled at the lock limit 1 ✖ 1");
            browser.looksRight("queues");

            browser.press("mailers")
                    .sees(
                            "Workers 1 Ready 1 Locked 1 Delayed 1 Blocked 0 Dying 0 Dead letters ✖ 1",
                            "Expires in mails:0 2 1",
                            "mails:0, offset 0 1 why " + MARKUP + " " + MARKUP);

            assertThat(browser.script("return document.querySelectorAll('main img, main b').length"))
                    .isEqualTo("0");
            browser.looksRight("queue");
            browser.open(nodes.http(1) + "#queue?queue=typo").sees("there is no queue typo");
        }
    }

    @Test
    @Order(Integer.MAX_VALUE) // A later test would have to wait for new nodes.
    void shouldShowMqttTrafficSessionsAndRetainedMessages(VarveServer nodes) throws IOException {
        try (Browser browser = new Browser()) {
            browser.open(nodes.http(2) + "#mqtt").sees("No MQTT client has connected yet", "mosquitto_pub");

            try (Sensor sensor = new Sensor(nodes)) {
                try (Device lamp = Sensor.connect(nodes, MARKUP)) {
                    lamp.publish(Device.message("state/" + MARKUP, "on").retain(true));
                    lamp.subscribe("commands/" + MARKUP);
                }
                browser.sees("Connected 1 Sessions 2 Subscriptions 2", "Retained 1", "# mqtt both", "open 1");
                browser.until("/p99 [\\d.]+ m?s/.test(document.querySelectorAll('figure')[1].innerText)");
                browser.looksRight("mqtt");

                browser.tabTo("id").type("thermo\n").sees("MQTT_SESSION_NOT_FOUND");
                assertThat(browser.press("List the client ids that begin with this text")
                                .sees("thermometer ● connected"))
                        .doesNotContain(MARKUP);
            }
            try (var producer =
                    nodes.client().producer(Serde.string(), Serde.string()).build()) {
                producer.sendSync(ProducerRecord.of("mqtt", "commands/" + MARKUP, "off"));
            }
            browser.press("Sessions").sees(MARKUP + " ▲ offline 1 0 1");
            looksRightWithoutMarkup(browser, "mqtt-sessions");
            browser.press(MARKUP).sees("MQTT_CLIENT_OFFLINE", "commands/" + MARKUP + " 2", "Undelivered from mqtt:");
            looksRightWithoutMarkup(browser, "mqtt-session");
            browser.press("Retained messages").sees("state/" + MARKUP + " 2 B 2 " + MARKUP);
            looksRightWithoutMarkup(browser, "mqtt-retained");
            browser.tabTo("filter").type("state\n").sees("No retained message matches");

            try (Device first = Sensor.connect(nodes, "twin");
                    Device second = Sensor.connect(nodes, "twin")) {
                browser.open(nodes.http(2) + "#session?id=twin").sees("MQTT_SESSION_TAKEN_OVER");
            }
        }
    }

    private static void looksRightWithoutMarkup(Browser browser, String name) throws IOException {
        assertThat(browser.script("return document.querySelectorAll('main img, main b').length"))
                .isEqualTo("0");
        browser.looksRight(name);
    }

    private static List<Integer> numbers(String page) {
        return Pattern.compile("#(\\d+)")
                .matcher(page)
                .results()
                .map(found -> Integer.valueOf(found.group(1)))
                .toList();
    }

    @Test
    void shouldOnlyReadAndOnlyForItsOwnPage(VarveServer nodes) throws IOException {
        int port = nodes.http(1).getPort();
        String list = "POST /console/api/ListTopics";

        assertThat(ask(port, list, "localhost", "{}")).contains(" 200 ", "default-src 'none'", "\"topics\":[]");
        assertThat(ask(port, list, "other.example", "{}")).contains(" 403 ");
        assertThat(ask(port, list, "localhost\r\nOrigin: http://other.example", "{}"))
                .contains(" 403 ");
        assertThat(ask(port, list, "localhost", "{\"top")).contains(" 400 ", "INVALID_REQUEST");
        assertThat(ask(port, list, "localhost", " ".repeat(65_537))).contains(" 413 ");
        assertThat(ask(port, "GET /console/api/ListTopics", "localhost", "")).contains(" 405 ");
        assertThat(ask(port, "POST /console/api/DeleteTopics", "localhost", "{}"))
                .contains(" 403 ", "console.actions");
        assertThat(ask(port, "POST /console/api/DeleteUser", "localhost", "{}")).contains(" 404 ");
        assertThat(ask(port, "GET /console/ConsoleFiles.class", "localhost", ""))
                .contains(" 404 ");
    }

    private static String ask(int port, String request, String host, String body) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.getOutputStream()
                    .write((request + " HTTP/1.0\r\nHost: " + host + "\r\nContent-Length: " + body.length() + "\r\n\r\n"
                                    + body)
                            .getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        }
    }
}
