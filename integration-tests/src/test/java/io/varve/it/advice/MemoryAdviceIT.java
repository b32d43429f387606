// SPDX-License-Identifier: Apache-2.0
package io.varve.it.advice;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.varve.it.RestSchemas;
import io.varve.it.advice.Operator.Advice;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The advice for a node that is short of memory. A restart alone clears these problems, so each test repeats the load afterwards. */
@Tag("release")
class MemoryAdviceIT extends OneNode {
    private static final String SMALL = "VARVE_MEMORY=512m";
    private static final String LARGE = "VARVE_MEMORY=1792m";

    @Test
    @FollowsAdvice("STATE_MEMORY_EXHAUSTED")
    void shouldAcceptNewGroupsOnceUnusedOnesAreDeleted() throws IOException {
        nodes.configure(1, "state.memory.bytes", "2MiB");
        machines.start(1);
        operator.run("topic create orders --partitions 60");
        String commit = "group reset-offsets %s -t orders --to 0 --execute";
        int groups = 0;
        while (operator.attempt(commit.formatted("g" + groups), "").exitCode() == 0) {
            assertThat(++groups).isLessThan(1_000);
        }

        Advice advice = operator.awaitProblem("STATE_MEMORY_EXHAUSTED", "delete unused groups");
        assertThat(operator.run(advice.command("group list"))).contains("g0");
        for (int group = 0; group < groups; group++) {
            operator.run("group delete g" + group + " -y");
        }

        operator.awaitHealthy();
        operator.run(commit.formatted("another"));
    }

    @Test
    @FollowsAdvice("DIRECT_MEMORY_EXHAUSTED")
    void shouldFitARaisedBudgetIntoALargerMemory() throws IOException {
        nodes.configure(1, "tail.cache.bytes", "160MiB");
        machines.start(1, SMALL);
        operator.run("topic create orders");
        CompletableFuture<Void> load = CompletableFuture.runAsync(() -> machines.produce("orders", 200));

        operator.awaitProblem("DIRECT_MEMORY_EXHAUSTED", "restart the node with a larger VARVE_MEMORY");
        machines.restart(1, LARGE);

        load.exceptionally(failure -> null).join();
        machines.produce("orders", 200);
        operator.run("cluster health");
    }

    @Test
    @FollowsAdvice("SCHEMAS_NOT_LOADED")
    void shouldServeTheSchemasAgainWithALargerMemory() throws Exception {
        nodes.configure(
                1, "listeners", nodes.files(1).withSchemaRegistry().settings().get("listeners"));
        machines.start(1, LARGE);
        fillRegistry();
        machines.restart(1, SMALL);

        operator.awaitProblem("SCHEMAS_NOT_LOADED", "restart the node with a larger VARVE_MEMORY");
        machines.restart(1, LARGE);

        Operator.eventually(() -> assertThat(operator.run("schema list")).contains("first"));
        operator.awaitHealthy();
    }

    private void fillRegistry() throws Exception {
        String url = nodes.files(1).schemaRegistryUrl();
        RestSchemas.register(url, "first", "int");
        HttpClient http = HttpClient.newHttpClient();
        for (int i = 0; ; i++) {
            String schema = "{\"type\":\"record\",\"name\":\"r%d\",\"doc\":\"%s\",\"fields\":[]}"
                    .formatted(i, "x".repeat(400_000));
            HttpRequest request = HttpRequest.newBuilder(URI.create(url + "/subjects/s" + i + "/versions"))
                    .header("Content-Type", "application/json")
                    .POST(HttpRequest.BodyPublishers.ofString(
                            new ObjectMapper().writeValueAsString(Map.of("schema", schema))))
                    .build();
            HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
            if (response.statusCode() != 200) {
                assertThat(response.body()).contains("its limit is");
                return;
            }
        }
    }
}
