// SPDX-License-Identifier: Apache-2.0
package io.varve.node.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.node.health.NodeHealth;
import io.varve.transport.ConnectionBudget;
import io.varve.transport.http.AllowedHosts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class HttpEndpointTest {

    private final NodeHealth health = new NodeHealth();
    private final HttpClient client = HttpClient.newHttpClient();
    private volatile CompletableFuture<String> scrape = CompletableFuture.completedFuture("varve_up 1\n");

    @AutoClose
    private HttpEndpoint endpoint;

    @BeforeEach
    void start() throws IOException {
        endpoint = HttpEndpoint.start(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                ConnectionBudget.unlimited(),
                AllowedHosts.ANY,
                null,
                health,
                () -> scrape.join());
    }

    @Test
    void shouldBeReadyWhenNothingIsWrong() throws Exception {
        assertThat(get("/health/ready").statusCode()).isEqualTo(200);
        assertThat(get("/health/ready").body()).contains("\"ready\":true");
    }

    @Test
    void shouldSayWhyItIsNotReadyButAlive() throws Exception {
        health.report("start", "STARTING", "recovering logs");

        assertThat(get("/health/ready").statusCode()).isEqualTo(503);
        assertThat(get("/health/ready").body()).contains("\"reason\":\"STARTING\"", "\"message\":\"recovering logs\"");
        assertThat(get("/health/live").statusCode()).isEqualTo(200);

        health.clear("start");
        assertThat(get("/health/ready").statusCode()).isEqualTo(200);
    }

    @Test
    void shouldWaitOnceForItsReplicasWhenTheProbeAsksForThat() throws Exception {
        health.countReplicasBehind(() -> 2);
        assertThat(get("/health/ready").statusCode()).isEqualTo(200);
        assertThat(get("/health/ready?caught-up=true").statusCode()).isEqualTo(503);
        assertThat(get("/health/ready?caught-up=true").body()).contains("CATCHING_UP", "2 replicas");

        health.countReplicasBehind(() -> 0);
        assertThat(get("/health/ready?caught-up=true").statusCode()).isEqualTo(200);

        health.countReplicasBehind(() -> 1);
        assertThat(get("/health/ready?caught-up=true").statusCode()).isEqualTo(200);
        health.report("node", "STOPPING", "the node is shutting down");
        assertThat(get("/health/ready?caught-up=true").statusCode()).isEqualTo(503);
    }

    @Test
    void shouldNotCountAsCaughtUpAfterAStallUntilItIsInSyncAgain() {
        assertThat(health.problemsUntilCaughtUp()).isEmpty();
        health.watchStallMark(() -> true);
        assertThat(health.problemsUntilCaughtUp()).hasSize(1);
        health.watchStallMark(() -> false);
        health.countReplicasBehind(() -> 1);
        assertThat(health.problemsUntilCaughtUp()).hasSize(1);
    }

    @Test
    void shouldNotBeAliveWhenOnlyARestartHelps() throws Exception {
        health.reportFatal("quorum", "KAFKA_STORAGE_ERROR", "the metadata log cannot be written");

        assertThat(get("/health/live").statusCode()).isEqualTo(503);
        assertThat(get("/health/ready").body()).contains("the metadata log cannot be written");
    }

    @Test
    void shouldServeMetricsAndRefuseOtherPathsAndMethods() throws Exception {
        assertThat(get("/metrics").body()).isEqualTo("varve_up 1\n");
        assertThat(get("/metrics/../x").statusCode()).isEqualTo(404);
        assertThat(get("/health/ready/x").statusCode()).isEqualTo(404);
        assertThat(get("/").statusCode()).isEqualTo(404);
        var post = request("/metrics").POST(HttpRequest.BodyPublishers.noBody()).build();
        assertThat(client.send(post, HttpResponse.BodyHandlers.ofString()).statusCode())
                .isEqualTo(405);
    }

    @Test
    void shouldTellAWebPageNothingButWhetherItIsReady() throws IOException {
        health.report("start", "STARTING", "recovering topic salaries");

        assertThat(getAt("localhost:9000", "/metrics")).contains("varve_up");
        assertThat(getAt("page.example:7180", "/metrics")).contains(" 403 ").doesNotContain("varve_up");
        assertThat(getAt("page.example:7180", "/health/ready"))
                .contains(" 503 ")
                .doesNotContain("salaries");
    }

    private String getAt(String host, String path) throws IOException {
        try (var socket = new Socket(InetAddress.getLoopbackAddress(), endpoint.port())) {
            String request = "GET " + path + " HTTP/1.1\r\nHost: " + host + "\r\nConnection: close\r\n\r\n";
            socket.getOutputStream().write(request.getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        }
    }

    private HttpResponse<String> get(String path) throws Exception {
        return client.send(request(path).build(), HttpResponse.BodyHandlers.ofString());
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + endpoint.port() + path))
                .timeout(Duration.ofSeconds(30));
    }

    @Test
    void shouldAnswerProbesWhileClientsAndScrapesAreStalled() throws Exception {
        scrape = new CompletableFuture<>();
        List<Socket> stalled = new ArrayList<>();
        try {
            for (int i = 0; i < 300; i++) {
                stalled.add(new Socket(InetAddress.getLoopbackAddress(), endpoint.port()));
                String request = i % 50 == 0 ? "GET /metrics HTTP/1.1\r\n\r\n" : "GET /health/li";
                stalled.get(i).getOutputStream().write(request.getBytes(UTF_8));
            }

            assertThat(get("/health/live").statusCode()).isEqualTo(200);
            assertThat(get("/health/ready").statusCode()).isEqualTo(200);
        } finally {
            scrape.complete("");
            for (Socket socket : stalled) {
                socket.close();
            }
        }
    }
}
