// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.store;

import static io.varve.tiering.store.StoreAssertions.assertFails;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpServer;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.tiering.store.StoreException.Kind;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The S3 store against a mock on loopback, for the answers that SeaweedFS does not give. */
class S3StoreTest {
    private static final byte[] CONTENT = "content".getBytes(UTF_8);
    private static final String ASSUMED_ROLE = """
            <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
              <AccessKeyId>assumed-key</AccessKeyId><SecretAccessKey>assumed-secret</SecretAccessKey>
              <SessionToken>assumed-token</SessionToken><Expiration>2999-01-01T00:00:00Z</Expiration>
            </Credentials><AssumedRoleUser><Arn>arn:aws:sts::123456789012:assumed-role/varve/node</Arn></AssumedRoleUser>
            </AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>
            """;

    private record Request(String path, Headers headers, String body) {}

    private record Answer(int status, String body, Map<String, String> headers) {}

    private final List<Request> requests = new CopyOnWriteArrayList<>();
    private volatile Answer answer = new Answer(200, "", Map.of("ETag", "\"1\""));
    private volatile Function<Request, Answer> answers = request -> answer;
    private HttpServer server;
    private URI endpoint;
    private ThreadedStore store;

    @BeforeEach
    void start() throws IOException {
        System.setProperty("aws.disableEc2Metadata", "true");
        server = HttpServer.create(new InetSocketAddress(InetAddress.getByName("127.0.0.1"), 0), 0);
        server.createContext("/", call -> {
            String path = call.getRequestURI().getPath();
            String body = new String(call.getRequestBody().readAllBytes(), UTF_8);
            Request request = new Request(path, call.getRequestHeaders(), body);
            requests.add(request);
            Answer next = call.getRequestMethod().equals("POST")
                    ? new Answer(200, ASSUMED_ROLE, Map.of())
                    : answers.apply(request);
            next.headers.forEach(call.getResponseHeaders()::add);
            byte[] bytes = next.body.getBytes(UTF_8);
            call.sendResponseHeaders(next.status, bytes.length == 0 ? -1 : bytes.length);
            call.getResponseBody().write(bytes);
            call.close();
        });
        server.start();
        endpoint = URI.create("http://127.0.0.1:" + server.getAddress().getPort());
        store = open(endpoint, "key");
    }

    private static ThreadedStore open(URI endpoint, @Nullable String accessKey) {
        return ThreadedStore.open(
                new StoreSettings(
                        URI.create("s3://bucket/prefix"), endpoint, "eu-west-1", true, accessKey, "secret", null, null),
                UnpooledByteBufAllocator.DEFAULT);
    }

    @AfterEach
    void stop() {
        store.close();
        server.stop(0);
    }

    private void refuse(int status, String code) {
        answer = new Answer(
                status,
                "<Error><Code>" + code + "</Code><Message>Refused.</Message></Error>",
                Map.of("x-amz-bucket-region", "us-west-2"));
    }

    @Test
    void shouldSendAPlainBodyWithItsMd5AndNoOtherChecksum() {
        assertThat(store.putIf("a", CONTENT, "\"0\"").join()).isEqualTo("\"1\"");

        Request put = requests.get(requests.size() - 1);
        assertThat(put.path).isEqualTo("/bucket/prefix/a");
        assertThat(put.body).isEqualTo("content");
        assertThat(put.headers.getFirst("If-Match")).isEqualTo("\"0\"");
        assertThat(put.headers.getFirst("Content-MD5")).isEqualTo("mgNkuembtIDdJeHwKEyFVQ==");
        assertThat(put.headers.keySet()).noneMatch(name -> name.contains("checksum") || name.contains("trailer"));
    }

    @Test
    @Tag("slow")
    void shouldNotRepeatAFailedRequest() {
        refuse(503, "SlowDown");

        assertFails(Kind.UNAVAILABLE, store.putIf("a", CONTENT, null)).contains("HTTP 503 SlowDown");
        assertThat(requests).hasSize(1);
    }

    @Test
    @Tag("slow")
    void shouldRepeatAWriteThatWasRateLimited() {
        answers = request -> requests.size() == 1 ? new Answer(429, "", Map.of()) : answer;

        assertThat(store.putIf("a", CONTENT, null).join()).isEqualTo("\"1\"");
        assertThat(requests).extracting(Request::body).containsExactly("content", "content");
    }

    private void acceptOnly(String match) {
        answers = request ->
                request.headers.getOrDefault("If-match", List.of(match)).contains(match)
                        ? answer
                        : new Answer(412, "", Map.of());
    }

    @Test
    void shouldOmitTheQuotesOfAnETagForAStoreThatRefusesThem() {
        acceptOnly("1");

        assertThat(store.putIf("a", CONTENT, "\"1\"").join()).isEqualTo("\"1\"");
        requests.clear();
        assertFails(Kind.CONDITION_FAILED, store.putIf("a", CONTENT, "\"2\""));
        assertThat(requests).filteredOn(request -> !request.body.isEmpty()).hasSize(1);
    }

    @Test
    void shouldNotTakeAStoreThatRefusesEveryIfMatchForALostRace() {
        acceptOnly("nothing");

        assertFails(Kind.MISCONFIGURED, store.putIf("a", CONTENT, "\"1\""))
                .contains("refuses an If-Match that is true");
    }

    @Test
    void shouldQuoteWhyAccessIsDenied() {
        refuse(403, "AccessDenied");

        assertFails(Kind.MISCONFIGURED, store.put("a", CONTENT)).contains("(Refused.)", "remote.s3.encryption");
    }

    @Test
    void shouldRequestEncryptionWithEveryWrite() {
        answer = new Answer(200, "<CopyObjectResult/>", answer.headers);
        var settings = new StoreSettings(
                URI.create("s3://bucket"), endpoint, "eu-west-1", true, "key", "secret", "aws:kms", "alias/logs");
        try (ThreadedStore encrypted = ThreadedStore.open(settings, UnpooledByteBufAllocator.DEFAULT)) {
            encrypted.put("a", CONTENT).join();
            encrypted.putIf("b", CONTENT, null).join();
            encrypted.copy("a", "c").join();
        }

        assertThat(requests).hasSize(3).allSatisfy(request -> {
            assertThat(request.headers.getFirst("x-amz-server-side-encryption")).isEqualTo("aws:kms");
            assertThat(request.headers.getFirst("x-amz-server-side-encryption-aws-kms-key-id"))
                    .isEqualTo("alias/logs");
        });
    }

    @Test
    void shouldNameTheRightRegion() {
        for (String code : List.of("PermanentRedirect", "AuthorizationHeaderMalformed")) {
            refuse(code.equals("PermanentRedirect") ? 301 : 400, code);

            assertFails(Kind.MISCONFIGURED, store.get("a"))
                    .isEqualTo("the remote store s3://bucket/prefix at " + endpoint
                            + " is in the region us-west-2, not in eu-west-1; correct remote.s3.region");
        }
    }

    @Test
    void shouldTellALostRaceFromAStoreWithoutConditions() {
        refuse(409, "ConditionalRequestConflict");
        assertFails(Kind.CONDITION_FAILED, store.putIf("a", CONTENT, null));

        refuse(501, "NotImplemented");
        assertFails(Kind.MISCONFIGURED, store.putIf("a", CONTENT, null))
                .endsWith("use a store that supports conditional writes");
    }

    @Test
    void shouldNotTakeAnotherWebServerForAnEmptyStore() {
        answer = new Answer(404, "<html>Not found</html>", Map.of());
        assertFails(Kind.MISCONFIGURED, store.get("a")).endsWith("(HTTP 404); correct remote.s3.endpoint");
        assertFails(Kind.MISCONFIGURED, store.delete("a"));

        answer = new Answer(200, "<html>Welcome</html>", Map.of());
        assertFails(Kind.MISCONFIGURED, store.get("a")).endsWith("(it sent no ETag); correct remote.s3.endpoint");
        assertFails(Kind.MISCONFIGURED, store.read("a", 3, 4)).contains("ignores the Range header");
        assertFails(Kind.MISCONFIGURED, store.list("", null)).endsWith("correct remote.s3.endpoint");
    }

    @Test
    void shouldNameAnEndpointThatIsDown() {
        server.stop(0);

        assertFails(Kind.UNAVAILABLE, store.get("a")).contains("cannot be reached", "refused", "remote.s3.endpoint");
    }

    @Test
    @Tag("slow")
    void shouldAssumeARoleWithAWebIdentityToken(@TempDir Path home) throws Exception {
        Path token = Files.writeString(home.resolve("token"), "the-pod");
        Map<String, String> pod = Map.of(
                "AWS_ROLE_ARN",
                "arn:aws:iam::123456789012:role/varve",
                "AWS_WEB_IDENTITY_TOKEN_FILE",
                token.toString(),
                "AWS_REGION",
                "eu-west-1",
                "AWS_ENDPOINT_URL_STS",
                endpoint.toString());

        assertThat(writeWithTheChain(home, pod)).contains("written");

        assertThat(requests).hasSize(2);
        assertThat(requests.get(0).body).contains("Action=AssumeRoleWithWebIdentity", "WebIdentityToken=the-pod");
        assertThat(requests.get(1).headers.getFirst("Authorization")).contains("Credential=assumed-key/");
        assertThat(requests.get(1).headers.getFirst("X-Amz-Security-Token")).isEqualTo("assumed-token");
    }

    @Test
    @Tag("slow")
    void shouldSayThatTheChainHasNoCredentials(@TempDir Path home) throws Exception {
        assertThat(writeWithTheChain(home, Map.of())).contains("the AWS SDK found no credentials for the remote store");
        assertThat(requests).isEmpty();
    }

    private String writeWithTheChain(Path home, Map<String, String> environment) throws Exception {
        ProcessBuilder child = ChildJvm.of(ChainWriter.class, home, endpoint.toString());
        child.environment().putAll(environment);
        Process process = child.start();
        try {
            return new String(process.getInputStream().readAllBytes(), UTF_8);
        } finally {
            process.destroyForcibly();
        }
    }

    static final class ChainWriter {
        public static void main(String[] arguments) {
            try (ThreadedStore store = open(URI.create(arguments[0]), null)) {
                System.out.println(store.put("a", CONTENT)
                        .handle((done, failure) -> failure == null
                                ? "written"
                                : StoreException.of(failure).getMessage())
                        .join());
            }
        }
    }
}
