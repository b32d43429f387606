// SPDX-License-Identifier: Apache-2.0
package io.varve.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.fixture.TestSecurity;
import io.varve.broker.listener.CallObserver;
import io.varve.broker.listener.ListenerPolicy;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class HttpListenerTest {
    private static final String RECORDS = "/v1/topics/orders/records";
    private static final String[] LINES = {"Content-Type", "application/x-ndjson"};

    @TempDir
    Path directory;

    private Api api;

    @BeforeEach
    void start() throws IOException {
        api = new Api(directory.resolve("first"), new TestDataPlane.Setup(), false);
    }

    @AfterEach
    void stop() {
        api.close();
    }

    private void restart(TestDataPlane.Setup setup, boolean requiresLogin) throws IOException {
        api.close();
        api = new Api(directory.resolve("second"), setup, requiresLogin);
    }

    private static String lines(int from, int to) {
        return IntStream.range(from, to)
                .mapToObj(i -> "{\"key\":\"k%d\",\"value\":\"%d\"}\n".formatted(i % 7, i))
                .collect(Collectors.joining());
    }

    private static List<String> numbers(int from, int to) {
        return IntStream.range(from, to).mapToObj(Integer::toString).toList();
    }

    @Test
    void shouldDescribeExactlyItsRoutes() {
        var router = new Router(
                new ListenerPolicy("http", false, false),
                new Sites(List.of(), List.of()),
                api.broker.broker,
                CallObserver.NONE);
        List<String> described = new ArrayList<>();
        api.get("/v1/openapi.json")
                .json()
                .get("paths")
                .forEachEntry((path, methods) -> methods.forEachEntry(
                        (method, _) -> described.add(method.toUpperCase(Locale.ROOT) + " " + path)));

        assertThat(router.routes)
                .map(route -> route.method() + " /" + String.join("/", route.path()))
                .containsExactlyInAnyOrderElementsOf(described);
    }

    @Test
    void shouldStoreABodyAndAKeyByteForByte() {
        byte[] body = new byte[20_001];
        new Random(1).nextBytes(body);

        Api.Answer posted =
                api.send("POST", RECORDS + "?key=a;%FF%2F&header=X-Event&header=X-None", body, "X-Event", "push");

        JsonNode record = api.get(RECORDS).json().at("/records/0");
        assertThat(posted.json().at("/offsets/0/partition")).isEqualTo(record.get("partition"));
        assertThat(record.get("valueBase64").asText())
                .isEqualTo(Base64.getEncoder().encodeToString(body));
        assertThat(record.get("headers").toString()).isEqualTo("[{\"key\":\"X-Event\",\"value\":\"push\"}]");
        Api.Answer value = api.get("/v1/topics/orders/keys/a;%FF%2F");
        assertThat(value.bytes()).isEqualTo(body);
        assertThat(value.header("X-Content-Type-Options")).isEqualTo("nosniff");
    }

    @Test
    void shouldSplitLinesThatExceedABatchAndKeepTheOrderOfEachKey() throws IOException {
        var zipped = new ByteArrayOutputStream();
        try (var gzip = new GZIPOutputStream(zipped)) {
            gzip.write(lines(0, 30_000).getBytes(UTF_8));
        }

        Api.Answer posted =
                api.send("POST", RECORDS, zipped.toByteArray(), LINES[0], LINES[1], "Content-Encoding", "gzip");

        assertThat(posted.json().get("offsets")).hasSize(30_000);
        Map<String, Integer> latest = new HashMap<>();
        JsonNode records = api.get(RECORDS + "?limit=100000").json().get("records");
        assertThat(records).hasSize(30_000);
        for (JsonNode record : records) {
            int value = record.get("value").asInt();
            JsonNode promised = record.deepCopy();
            assertThat(latest.getOrDefault(record.get("key").asText(), -1)).isLessThan(value);
            latest.put(record.get("key").asText(), value);
            if (value % 5_000 == 0) {
                assertThat(posted.json().get("offsets").get(value))
                        .isEqualTo(((ObjectNode) promised).retain("partition", "offset"));
            }
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"id":5}                        | 400 INVALID_REQUEST | unknown field "id"
            {"value":"v","partition":2}     | 400 INVALID_REQUEST | names partition 2
            {"value":null}                  | 400 INVALID_RECORD  | has no key, value or header
            {"value":"v"                    | 400 INVALID_REQUEST | ends in the middle
            """)
    void shouldStoreNothingOfARequestWithABadLine(String line, String outcome, String cause) {
        Api.Answer refused = api.send("POST", RECORDS, lines(0, 15_000) + line, LINES);

        assertThat(refused.outcome()).isEqualTo(outcome);
        assertThat(refused.json().get("detail").asText()).contains("record 15001", cause);
        assertThat(api.get(RECORDS).values()).isEmpty();
    }

    @Test
    void shouldNotAnswerWithSuccessIfOnlySomeRecordsAreStored() {
        String large = "{\"partition\":1,\"value\":\"" + "x".repeat(TestDataPlane.TOPIC_MAX_BATCH)
                + "\"}"; // Only the leader knows this limit.

        Api.Answer answer = api.send("POST", RECORDS, "{\"value\":\"ok\",\"partition\":0}" + large, LINES);

        assertThat(answer.outcome()).isEqualTo("413 MESSAGE_TOO_LARGE");
        assertThat(answer.json().get("mayBeApplied").asBoolean()).isTrue();
        assertThat(answer.json().get("offsets").findValuesAsText("offset")).containsExactly("0", "-1");
    }

    @Test
    void shouldIgnoreNeitherThePartitionNorTheConditionOfAPost() {
        assertThat(api.send("POST", RECORDS + "?key=k&partition=0", "a").text()).contains("\"partition\":0");
        assertThat(api.send("POST", RECORDS + "?key=k&partition=1", "b").text()).contains("\"partition\":1");
        assertThat(api.send("POST", RECORDS + "?key=k", "c", "If-None-Match", "*")
                        .status())
                .isEqualTo(400);
    }

    @Test
    void shouldUseOneProducerForConsecutiveRequestsAndEveryPartition() {
        for (int i = 0; i < 20; i++) {
            api.send("POST", RECORDS, "same");
        }

        assertThat(api.get(RECORDS).values()).hasSize(20);
        assertThat(api.node.partition(0).producers().join()).hasSize(1);
        assertThat(api.node.partition(1).producers().join()).hasSize(1);
    }

    @Test
    void shouldRefuseBodiesPastTheLimits() throws IOException {
        var bomb = new ByteArrayOutputStream();
        try (var gzip = new GZIPOutputStream(bomb)) {
            gzip.write(new byte[20 << 20]);
        }

        assertThat(api.send("POST", RECORDS, new byte[TestDataPlane.MAX_BATCH + 2])
                        .outcome())
                .isEqualTo("413 MESSAGE_TOO_LARGE");
        assertThat(api.send("POST", RECORDS, new byte[TestDataPlane.MAX_BATCH + 1])
                        .outcome())
                .isEqualTo("413 MESSAGE_TOO_LARGE");
        assertThat(api.send("POST", RECORDS, bomb.toByteArray(), "Content-Encoding", "gzip")
                        .outcome())
                .isEqualTo("413 MESSAGE_TOO_LARGE");
        assertThat(api.send("GET", RECORDS, new byte[20_000]).text()).contains("takes no body");
        assertThat(api.send("POST", RECORDS, "plain", "Content-Encoding", "gzip")
                        .outcome())
                .isEqualTo("400 INVALID_REQUEST");
        assertThat(api.send("POST", RECORDS, "plain", "Content-Encoding", "br").outcome())
                .isEqualTo("415 INVALID_REQUEST");
        assertThat(api.get(RECORDS).values()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            GET  | /v1/topics/none/records                      | 404 UNKNOWN_TOPIC_OR_PARTITION
            GET  | /v1/topics/orders/records?form=end           | 400 INVALID_REQUEST
            GET  | /v1/topics/orders/records?from=yesterday     | 400 INVALID_REQUEST
            GET  | /v1/topics/orders/records?limit=0            | 400 INVALID_REQUEST
            GET  | /v1/topics/orders/records?partition=2        | 404 UNKNOWN_TOPIC_OR_PARTITION
            GET  | /v1/topics/orders/records?partition=0&from=9 | 410 OFFSET_OUT_OF_RANGE
            GET  | /v1/topics/orders/keys/none                  | 404 RESOURCE_NOT_FOUND
            POST | /v1/queues/q/receive                         | 400 INVALID_REQUEST
            POST | /v1/queues/q/acknowledge                     | 400 INVALID_REQUEST
            POST | /topics/orders                               | 415 INVALID_REQUEST
            PUT  | /v1/topics/orders/records                    | 405 INVALID_REQUEST
            GET  | /                                            | 404 INVALID_REQUEST
            """)
    void shouldGiveAMistakeItsStatus(String method, String target, String outcome) {
        assertThat(api.send(method, target, "").outcome()).isEqualTo(outcome);
    }

    @Test
    void shouldReadEachRecordOnceInPagesAndWaitAtTheEnd() {
        api.send("POST", RECORDS, lines(0, 50), LINES);
        List<String> read = new ArrayList<>();
        Api.Answer page = api.get(RECORDS + "?limit=7");
        for (read.addAll(page.values()); !page.json().get("atEnd").asBoolean(); read.addAll(page.values())) {
            page = api.get(RECORDS + "?limit=7&from=" + page.cursor());
        }
        assertThat(read).containsExactlyInAnyOrderElementsOf(numbers(0, 50));

        var waiting = api.start("GET", RECORDS + "?waitMs=30000&from=" + page.cursor(), new byte[0]);
        api.send("POST", RECORDS, "news");

        assertThat(waiting.join().values()).containsExactly("news");
        assertThat(api.get(RECORDS + "?from=end").values()).isEmpty();
        assertThat(api.get(RECORDS + "?from=2026-01-31T12:00:00+01:00").values())
                .hasSize(51);
        assertThat(api.get(RECORDS + "?from=2999-01-01").values()).isEmpty();
    }

    @Test
    void shouldRefuseACursorThatIsCutOrOfAnotherTopic() throws Exception {
        api.node.addTopic("other", 1, Map.of());
        String cursor = api.get(RECORDS).cursor();

        assertThat(api.get(RECORDS + "?from=" + cursor.substring(0, cursor.length() - 3))
                        .outcome())
                .isEqualTo("400 INVALID_REQUEST");
        assertThat(api.get("/v1/topics/other/records?from=" + cursor).outcome()).isEqualTo("410 OFFSET_OUT_OF_RANGE");
    }

    @Test
    void shouldDeliverTheOtherPartitionsWhileOneHasNoLeader() {
        String start = api.get(RECORDS).cursor();
        api.send("POST", RECORDS, "{\"value\":\"a\",\"partition\":0}{\"value\":\"b\",\"partition\":1}", LINES);
        api.node.isLeaderReachable = false;
        api.node.leader(0, 2);

        Api.Answer page = api.get(RECORDS + "?from=" + start);
        assertThat(page.values()).containsExactly("b");
        assertThat(page.json().get("atEnd").asBoolean()).isFalse();

        var rest = api.start("GET", RECORDS + "?from=" + page.cursor(), new byte[0]);
        api.node.leader(0, 1);
        assertThat(rest.join().values()).containsExactly("a");
    }

    @Test
    void shouldResumeEventsFromAnyIdWithoutAGapOrAForgedEvent() throws Exception {
        String id;
        try (Stream<String> stream = api.follow(RECORDS + "?from=end")) {
            id = stream.filter(line -> line.startsWith("id: ")).findFirst().orElseThrow();
        }
        String forged = "x\n\nevent: evil\ndata: 1\r\rid: 2";
        api.send("POST", RECORDS, forged);
        api.send("POST", RECORDS, lines(0, 9), LINES);

        List<String> read = new ArrayList<>();
        while (read.size() < 10) {
            try (Stream<String> stream = api.follow(RECORDS + "?from=end", "Last-Event-ID", id.substring(4))) {
                List<String> event = stream.dropWhile(line -> !line.startsWith("data: "))
                        .limit(3)
                        .toList();
                read.add(Api.parse(event.get(0).substring(6)).get("value").asText());
                id = event.get(1);
                assertThat(event.get(2)).isEmpty();
            }
        }

        assertThat(read).contains(forged).containsAll(numbers(0, 9));
    }

    @Test
    void shouldFollowNewRecordsAndEndTheStreamWhenTheNodeStops() throws Exception {
        try (Stream<String> stream = api.follow(RECORDS)) {
            Iterator<String> data =
                    stream.filter(line -> line.startsWith("data: ")).iterator();
            for (String value : numbers(0, 5)) {
                api.send("POST", RECORDS, value);
                assertThat(data.next()).contains("\"value\":\"" + value + "\"");
            }
            api.listener.drain();

            assertThat(data.hasNext()).isFalse();
        }
    }

    @Test
    void shouldServeOthersWhileReadersThatStoppedHoldTheBudget() throws IOException {
        var setup = new TestDataPlane.Setup();
        setup.readBudgetBytes = 512 << 10;
        setup.contendedStallTimeout = Duration.ofMillis(200);
        restart(setup, false);
        api.node.fill(0, 150, 100_000);
        List<Socket> stopped = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            stopped.add(api.raw("GET " + RECORDS + " HTTP/1.1\r\nAccept: text/event-stream\r\n\r\n"));
        }

        assertThat(api.get(RECORDS).values()).hasSize(150);
        assertThat(api.node.readBudget().usedBytes()).isLessThan(4 << 20);
        for (Socket socket : stopped) {
            socket.close();
        }
    }

    @Test
    void shouldWriteAKeyOnlyIfItsConditionHolds() throws Exception {
        api.node.addTopic("accounts", 1, Map.of("key.conditions", "true"));
        api.node.addTopic("copy", 1, Map.of("key.conditions", "true"));
        String ann = "/v1/topics/accounts/keys/ann";
        assertThat(api.send("PUT", ann, "0", "If-Match", "*").status()).isEqualTo(412);
        assertThat(api.send("PUT", ann, "1", "If-None-Match", "*").status()).isEqualTo(200);
        assertThat(api.send("PUT", ann, "2", "If-None-Match", "*").outcome()).isEqualTo("412 KEY_CONFLICT");

        String tag = api.get(ann).header("ETag");
        api.send("PUT", "/v1/topics/accounts/keys/bob", "other");
        assertThat(api.send("PUT", "/v1/topics/copy/keys/ann", "3", "If-Match", tag)
                        .status())
                .isEqualTo(412);
        assertThat(api.send("PUT", ann, "3", "If-Match", "\"nonsense\"").status())
                .isEqualTo(412);
        assertThat(api.send("PUT", ann, "3", "If-Match", tag).status()).isEqualTo(200);
        assertThat(api.send("DELETE", ann, "", "If-Match", tag).status()).isEqualTo(412);
        assertThat(api.get(ann).text()).isEqualTo("3");

        assertThat(api.send("DELETE", ann, "", "If-Match", api.get(ann).header("ETag"))
                        .status())
                .isEqualTo(200);
        assertThat(api.get(ann).status()).isEqualTo(404);
        assertThat(api.send("PUT", "/v1/topics/orders/keys/ann", "1", "If-None-Match", "*")
                        .text())
                .contains("key.conditions=true");
    }

    @Test
    void shouldLetOneOfManyWritersCreateAKey() throws Exception {
        api.node.addTopic("accounts", 1, Map.of("key.conditions", "true"));

        var writers = IntStream.range(0, 16)
                .mapToObj(
                        i -> api.start("PUT", "/v1/topics/accounts/keys/k" + i % 4, new byte[2], "If-None-Match", "*"))
                .toList();

        assertThat(writers)
                .map(writer -> writer.join().status())
                .containsOnly(200, 412)
                .filteredOn(status -> status == 200)
                .hasSize(4);
    }

    @Test
    void shouldApplyEachDecisionAboutAJob() {
        String receive = "/v1/queues/mailers/receive?topic=orders&waitMs=20000&lockMs=60000";
        var waiting = api.start("POST", receive, new byte[0]);
        api.send("POST", RECORDS, "job");
        JsonNode first = waiting.join().json().at("/records/0");

        assertThat(decide(first, "\"renew\",\"lockMs\":90000").text()).isEqualTo("{\"results\":[\"OK\"]}\n");
        assertThat(decide(first, "\"release\",\"delayMs\":0").status()).isEqualTo(200);
        JsonNode second = api.send("POST", receive, "").json().at("/records/0");
        assertThat(second.get("deliveryCount").asInt()).isEqualTo(2);
        assertThat(decide(first, "\"accept\"").outcome()).isEqualTo("409 INVALID_RECORD_STATE");
        assertThat(decide(second, "\"acept\"").status()).isEqualTo(400);
        assertThat(decide(second, "\"accept\"").status()).isEqualTo(200);
    }

    private Api.Answer decide(JsonNode job, String action) {
        String body = "{\"acknowledgements\":[{\"receipt\":%s,\"action\":%s}]}".formatted(job.get("receipt"), action);
        Api.check(Api.DESCRIPTION.at("/components/schemas/Acknowledgements"), Api.parse(body), "request");
        return api.send("POST", "/v1/queues/mailers/acknowledge", body);
    }

    @Test
    void shouldAcceptTheProduceCallOfRestProxies() {
        String json = "{\"records\":[{\"key\":\"k\",\"value\":{\"n\": 1.10},\"partition\":0}]}";
        String binary = "{\"records\":[{\"key\":null,\"value\":\"aGk=\",\"partition\":0}]}";

        api.send("POST", "/topics/orders", json, "Content-Type", "application/vnd.kafka.json.v2+json; charset=UTF-8");
        Api.Answer second =
                api.send("POST", "/topics/orders", binary, "Content-Type", "application/vnd.kafka.binary.v2+json");

        assertThat(second.text()).isEqualTo("{\"offsets\":[{\"partition\":0,\"offset\":1}]}\n");
        assertThat(api.get(RECORDS).values()).containsExactly("{\"n\":1.10}", "hi");
        assertThat(api.send("POST", "/topics/orders", json, "Content-Type", "application/vnd.kafka.v2+json")
                        .status())
                .isEqualTo(400);
    }

    @Test
    void shouldServeOnlyTheConfiguredSites() throws IOException {
        assertThat(api.send("POST", RECORDS, "x", "Origin", "https://evil.example")
                        .status())
                .isEqualTo(403);
        assertThat(api.send("POST", RECORDS, "x", "Origin", "null").status()).isEqualTo(403);
        assertThat(statusLine("evil.example")).contains("403");
        assertThat(statusLine("LOGS.example.com:443")).contains("200");
        assertThat(api.get(RECORDS).values()).isEmpty();

        for (String method : List.of("OPTIONS", "POST")) {
            Api.Answer answer = api.send(method, RECORDS, "", "Origin", "https://app.example.com");
            assertThat(answer.status()).isEqualTo(200);
            assertThat(answer.header("Access-Control-Allow-Origin")).isEqualTo("https://app.example.com");
        }
    }

    private String statusLine(String host) throws IOException {
        try (Socket socket = api.raw("GET " + RECORDS + " HTTP/1.0\r\nHost: " + host + "\r\n\r\n")) {
            return new String(socket.getInputStream().readAllBytes(), UTF_8)
                    .lines()
                    .findFirst()
                    .orElseThrow();
        }
    }

    @Test
    void shouldApplyLoginsAclsAndQuotas() throws Exception {
        restart(new TestDataPlane.Setup(), true);
        api.node.security.user("alice");
        api.node.security.enforce();
        String[] alice = {
            "Authorization",
            "Basic " + Base64.getEncoder().encodeToString(("alice:" + TestSecurity.PASSWORD).getBytes(UTF_8))
        };

        for (String request : List.of(
                "POST " + RECORDS,
                "GET " + RECORDS,
                "GET /v1/topics/orders/keys/k",
                "PUT /v1/topics/orders/keys/k",
                "DELETE /v1/topics/orders/keys/k",
                "POST /v1/queues/q/receive?topic=orders")) {
            String[] words = request.split(" ", -1);
            assertThat(api.send(words[0], words[1], "").header("WWW-Authenticate"))
                    .as(request)
                    .startsWith("Basic");
            assertThat(api.send(words[0], words[1], "", alice).status())
                    .as(request)
                    .isEqualTo(403);
        }

        api.node.security.allow("alice", Operation.OPERATION_WRITE, Resource.RESOURCE_TOPIC, "orders");
        assertThat(api.send("POST", RECORDS, "x", alice).status()).isEqualTo(200);
        assertThat(api.get(RECORDS, alice).status()).isEqualTo(403);

        api.node.security.quota("alice", 1_000, 1_000);
        api.node.security.user("alice").produced(1_000_000);
        Api.Answer throttled = api.send("POST", RECORDS, "x", alice);
        assertThat(throttled.outcome()).isEqualTo("429 THROTTLING_QUOTA_EXCEEDED");
        assertThat(Integer.parseInt(throttled.header("Retry-After"))).isGreaterThan(1);
    }

    @Test
    void shouldEndAStreamWhosePermissionIsRevoked() throws Exception {
        restart(new TestDataPlane.Setup(), true);
        api.node.security.user("alice");
        api.node.security.enforce().allow("alice", Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, "orders");
        String login =
                "Basic " + Base64.getEncoder().encodeToString(("alice:" + TestSecurity.PASSWORD).getBytes(UTF_8));

        try (Stream<String> stream = api.follow(RECORDS, "Authorization", login)) {
            api.node.security.deny("alice", Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, "orders");
            api.node.fill(0, 1, 10);

            assertThat(stream.filter(line -> line.startsWith("data: ")))
                    .singleElement()
                    .asString()
                    .contains("TOPIC_AUTHORIZATION_FAILED");
        }
    }
}
