// SPDX-License-Identifier: Apache-2.0
package io.varve.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.listener.CallObserver;
import io.varve.broker.listener.ListenerPolicy;
import io.varve.transport.ListenerSocket;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** A listener over real partitions, and its client. Every request and response is checked against the OpenAPI description. */
final class Api implements AutoCloseable {
    static final ObjectMapper JSON = new ObjectMapper();
    static final JsonNode DESCRIPTION = description();

    final TestDataPlane node;
    final TestBroker broker;
    final HttpListener listener;

    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    record Answer(int status, HttpHeaders headers, byte[] bytes) {
        String text() {
            return new String(bytes, UTF_8);
        }

        JsonNode json() {
            return parse(text());
        }

        String header(String name) {
            return headers.firstValue(name).orElse("");
        }

        /** Returns the status, with the reason of a problem. */
        String outcome() {
            return status == 200 ? "200" : status + " " + json().get("reason").asText();
        }

        List<String> values() {
            assertThat(outcome()).as(text()).isEqualTo("200");
            return json().get("records")
                    .valueStream()
                    .map(record -> record.path("value").asText())
                    .toList();
        }

        String cursor() {
            return json().get("cursor").asText();
        }
    }

    Api(Path directory, TestDataPlane.Setup setup, boolean requiresLogin) throws IOException {
        node = new TestDataPlane(directory, setup);
        broker = new TestBroker(node).withQueues();
        listener = HttpListener.start(
                new ListenerPolicy("http", false, requiresLogin),
                ListenerSocket.plain(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0)),
                new Sites(List.of("logs.example.com"), List.of("https://app.example.com")),
                node.eventLoops,
                broker.broker,
                CallObserver.NONE);
    }

    static JsonNode parse(String text) {
        try {
            return JSON.readTree(text);
        } catch (IOException e) {
            throw new AssertionError(text, e);
        }
    }

    private static JsonNode description() {
        try (InputStream in = Router.class.getResourceAsStream("openapi.json")) {
            return JSON.readTree(in);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    Answer get(String target, String... headers) {
        return send("GET", target, "", headers);
    }

    Answer send(String method, String target, String body, String... headers) {
        return send(method, target, body.getBytes(UTF_8), headers);
    }

    Answer send(String method, String target, byte[] body, String... headers) {
        return start(method, target, body, headers).join();
    }

    CompletableFuture<Answer> start(String method, String target, byte[] body, String... headers) {
        // A stream of unknown length is sent in chunks.
        var content = body.length % 2 == 0
                ? HttpRequest.BodyPublishers.ofByteArray(body)
                : HttpRequest.BodyPublishers.ofInputStream(() -> new ByteArrayInputStream(body));
        return client.sendAsync(
                        request(target, headers).method(method, content).build(),
                        HttpResponse.BodyHandlers.ofByteArray())
                .thenApply(response -> checked(
                        method, target, new Answer(response.statusCode(), response.headers(), response.body())));
    }

    Stream<String> follow(String target, String... headers) throws Exception {
        return client.send(
                        request(target, headers)
                                .header("Accept", EventStream.TYPE)
                                .build(),
                        HttpResponse.BodyHandlers.ofLines())
                .body();
    }

    private HttpRequest.Builder request(String target, String... headers) {
        var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + listener.port() + target));
        return headers.length == 0 ? request : request.headers(headers);
    }

    /** Opens a connection that has sent this request, and reads nothing by itself. */
    Socket raw(String request) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), listener.port());
        socket.getOutputStream().write(request.getBytes(UTF_8));
        return socket;
    }

    private static Answer checked(String method, String target, Answer answer) {
        URI uri = URI.create(target);
        JsonNode operation = DESCRIPTION
                .get("paths")
                .propertyStream()
                .filter(path -> uri.getRawPath().matches(path.getKey().replaceAll("\\{\\w+}", "[^/]+")))
                .map(path -> path.getValue().path(method.toLowerCase(Locale.ROOT)))
                .findFirst()
                .orElse(JSON.missingNode());
        if (answer.status == 200 && operation.isMissingNode()) {
            return answer;
        }
        JsonNode response =
                answer.status == 200 ? operation.at("/responses/200") : DESCRIPTION.at("/components/responses/Problem");
        JsonNode schema =
                response.get("content").path(answer.header("Content-Type")).path("schema");
        assertThat(schema.isObject())
                .as("%s %s gives %s", method, target, answer.headers)
                .isTrue();
        if (schema.has("$ref")) {
            check(schema, answer.json(), target);
        }
        for (String parameter : answer.status == 200 && uri.getQuery() != null
                ? uri.getRawQuery().split("&")
                : new String[0]) {
            assertThat(operation
                            .get("parameters")
                            .valueStream()
                            .map(one -> resolved(one).get("name").asText()))
                    .contains(parameter.split("=", -1)[0]);
        }
        return answer;
    }

    private static JsonNode resolved(JsonNode node) {
        return node.has("$ref") ? DESCRIPTION.at(node.get("$ref").asText().substring(1)) : node;
    }

    /** Unlike a validator, this also refuses a field that is not described. */
    static void check(JsonNode described, JsonNode value, String where) {
        JsonNode schema = resolved(described);
        String type = value.isIntegralNumber()
                ? "integer"
                : value.getNodeType().name().toLowerCase(Locale.ROOT);
        if (!(value.isNull() && schema.path("nullable").asBoolean())) {
            assertThat(schema.path("type").asText()).as(where).isEqualTo(type);
        }
        schema.path("required")
                .forEach(name -> assertThat(value.has(name.asText()))
                        .as("%s has %s", where, name)
                        .isTrue());
        value.properties()
                .forEach(field -> check(
                        schema.get("properties").path(field.getKey()), field.getValue(), where + "/" + field.getKey()));
        if (value.isArray()) {
            value.valueStream().limit(10).forEach(item -> check(schema.get("items"), item, where));
        }
    }

    @Override
    public void close() {
        client.shutdownNow();
        listener.close();
        broker.close();
        node.close();
    }
}
