// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.registry;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.fixture.TestSecurity;
import io.varve.broker.listener.CallObserver;
import io.varve.broker.listener.ListenerPolicy;
import io.varve.broker.security.Caller;
import io.varve.memory.StateMemory;
import io.varve.metadata.Controller;
import io.varve.proto.v1.DecodeValuesRequest;
import io.varve.proto.v1.DecodedValue;
import io.varve.schemas.core.SchemaJson;
import io.varve.schemas.format.JsonText;
import io.varve.schemas.log.BrokerLog;
import io.varve.schemas.log.RegistryMemory;
import io.varve.schemas.rest.RestListener;
import io.varve.transport.EventLoops;
import io.varve.transport.ListenerSocket;
import io.varve.transport.http.AllowedHosts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A registry and its REST listener on real metadata and security, with a {@link ModelLog} for its partition. */
public final class TestRegistry implements AutoCloseable {
    public static final long LIMIT_BYTES = 1 << 20;
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    public final TestImage image = new TestImage().nodes(1);
    public final TestSecurity security = new TestSecurity(image);
    public final Controller controller =
            new Controller(command -> CompletableFuture.completedFuture(image.apply(command)), image, UUID::randomUUID);
    public final ModelLog log = new ModelLog(() -> BrokerLog.topic(image.get()), Runnable::run);
    public final StateMemory pool = new StateMemory(4 * LIMIT_BYTES);
    public final SchemaRegistry registry = new SchemaRegistry(
            log,
            new TopicChoice(image, controller, 1, 1 << 20),
            new RegistryMemory(pool, LIMIT_BYTES),
            security.control.audit(),
            ForkJoinPool.commonPool());
    /** The headers of every request. */
    public final Map<String, String> headers = new HashMap<>();

    private final EventLoops loops = EventLoops.open("registry", 1);
    private final RestListener listener;

    public TestRegistry() {
        try {
            listener = RestListener.start(
                    new ListenerPolicy("schemas", false, false),
                    ListenerSocket.plain(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0)),
                    AllowedHosts.ANY,
                    loops,
                    security.authentication,
                    registry,
                    Runnable::run,
                    CallObserver.NONE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns an Avro record with these fields of the type int. One whose name ends with a question mark has a default. */
    public static String avro(String... fields) {
        return Stream.of(fields)
                .map(name -> "{'name':'%s','type':'int'%s}"
                        .formatted(name.replace("?", ""), name.endsWith("?") ? ",'default':0" : ""))
                .collect(Collectors.joining(",", "{'type':'record','name':'R','fields':[", "]}"))
                .replace('\'', '"');
    }

    /** Returns a JSON object with the schema and further fields. */
    public static String body(String schema, String... fields) {
        return "{" + Stream.of(fields).map(field -> field + ",").collect(Collectors.joining())
                + SchemaJson.object()
                        .put("schema", schema.replace('\'', '"'))
                        .toString()
                        .substring(1);
    }

    public int port() {
        return listener.port();
    }

    public void sendClientsAway() {
        listener.sendClientsAway();
    }

    public void logIn(String user, String password) {
        headers.put(
                "Authorization",
                "Basic "
                        + Base64.getEncoder().encodeToString((user + ":" + password).getBytes(StandardCharsets.UTF_8)));
    }

    public String register(String subject, String schema, String... fields) {
        return call("POST /subjects/" + subject + "/versions", body(schema, fields));
    }

    public DecodedValue decode(String hex) {
        return registry.decodeValues(
                        Caller.cluster(),
                        DecodeValuesRequest.newBuilder()
                                .addValues(ByteString.fromHex(hex))
                                .build())
                .join()
                .getValues(0);
    }

    public String call(String line) {
        return call(line, "");
    }

    /** Returns the response's body, or for an error its code and message. Apostrophes stand for quotation marks in both directions. */
    public String call(String line, String body) {
        String[] parts = line.split(" ");
        var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port() + parts[1]))
                .method(parts[0], HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')));
        headers.forEach(request::header);
        HttpResponse<String> response = HTTP.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString())
                .join();
        if (response.statusCode() == 200) {
            return response.body().replace('"', '\'');
        }
        JsonNode error = JsonText.read(response.body());
        assertThat(error.path("error_code").asText()).startsWith("" + response.statusCode());
        return error.path("error_code") + " " + error.path("message").asText();
    }

    @Override
    public void close() {
        listener.close();
        loops.close();
        registry.close();
        security.close();
    }
}
