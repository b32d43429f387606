// SPDX-License-Identifier: Apache-2.0
package io.varve.it;

import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Map;

/** Registers schemas as a serializer does, for the tests that check a registry's URL. */
public final class RestSchemas {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private RestSchemas() {}

    /** Registers a primitive Avro type, and returns its id. */
    public static int register(String url, String subject, String type) throws IOException {
        ObjectMapper json = new ObjectMapper();
        HttpClient http = HttpClient.newHttpClient();
        HttpRequest request = HttpRequest.newBuilder(URI.create(url + "/subjects/" + subject + "/versions"))
                .header("Content-Type", "application/vnd.schemaregistry.v1+json")
                .POST(HttpRequest.BodyPublishers.ofString(json.writeValueAsString(Map.of("schema", '"' + type + '"'))))
                .build();
        // The first registration creates the topic, and times out if a busy machine takes too long for that.
        HttpResponse<String> response = await().atMost(TIMEOUT)
                .until(() -> http.send(request, HttpResponse.BodyHandlers.ofString()), it -> it.statusCode() < 500);
        if (response.statusCode() != 200) {
            throw new IOException("the registry refused the schema: " + response.body());
        }
        return json.readTree(response.body()).required("id").asInt();
    }
}
