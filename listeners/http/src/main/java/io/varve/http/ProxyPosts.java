// SPDX-License-Identifier: Apache-2.0
package io.varve.http;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import io.varve.broker.error.BrokerException;
import io.varve.broker.pubsub.Post;
import io.varve.broker.pubsub.PubSub;
import io.varve.broker.security.ClientText;
import io.varve.json.JsonWriter;
import io.varve.transport.http.HttpReply;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** {@code POST /topics/T}, the produce call of Confluent's and Redpanda's REST proxies. <i>Thread-safe.</i> */
record ProxyPosts(PubSub pubSub) {
    private static final String TYPE = "application/vnd.kafka.v2+json";
    private static final String BINARY = "application/vnd.kafka.binary.v2+json";
    private static final String JSON = "application/vnd.kafka.json.v2+json";

    CompletableFuture<HttpReply> records(Request request) {
        if (!List.of(TYPE, BINARY, JSON).contains(request.contentType())) {
            throw Problems.invalid(
                    415,
                    "the Content-Type must be " + JSON + " or " + BINARY + ", but is \""
                            + ClientText.escaped(request.contentType(), 60) + "\"",
                    "encode values that have a schema in the sender, or post any body to /v1/topics/TOPIC/records");
        }
        return pubSub.post(request.caller, request.segment(1))
                .thenCompose(post -> {
                    try (JsonParser json = JsonWriter.JSON.createParser(request.takeBody())) {
                        addAll(post, json, request.contentType().equals(JSON) ? new JsonWriter() : null);
                    } catch (IOException e) {
                        throw invalid(
                                e instanceof JsonProcessingException known
                                        ? known.getOriginalMessage()
                                        : e.getMessage());
                    }
                    return post.send();
                })
                .thenApply(result -> Posts.reply(result, TYPE));
    }

    /** @param values copies keys and values that are JSON; null if they are base64 */
    private static void addAll(Post post, JsonParser json, @Nullable JsonWriter values) throws IOException {
        boolean hasRecords = false;
        require(json.nextToken() == JsonToken.START_OBJECT, "it is not an object");
        for (String name; (name = json.nextFieldName()) != null; json.skipChildren()) {
            if (json.nextToken() == JsonToken.START_ARRAY && name.equals("records")) {
                hasRecords = true;
                while (json.nextToken() != JsonToken.END_ARRAY) {
                    add(post, json, values);
                }
            }
        }
        require(hasRecords, "it has no array \"records\"");
        require(json.nextToken() == null, "more follows its object");
    }

    private static void add(Post post, JsonParser json, @Nullable JsonWriter values) throws IOException {
        byte[] key = null;
        byte[] value = null;
        Integer partition = null;
        require(json.currentToken() == JsonToken.START_OBJECT, "a record is not an object");
        for (String name; (name = json.nextFieldName()) != null; ) {
            boolean isNull = json.nextToken() == JsonToken.VALUE_NULL;
            switch (name) {
                case "key" -> key = isNull ? null : bytes(json, values);
                case "value" -> value = isNull ? null : bytes(json, values);
                case "partition" -> partition = isNull ? null : (Integer) json.getIntValue();
                default -> throw invalid("a record has the unknown field \"" + ClientText.escaped(name, 40) + "\"");
            }
        }
        post.add(Posts.record(key, value).build(), partition);
    }

    private static byte[] bytes(JsonParser json, @Nullable JsonWriter values) throws IOException {
        return values == null ? json.getBinaryValue() : values.compact(json);
    }

    private static void require(boolean condition, String problem) {
        if (!condition) {
            throw invalid(problem);
        }
    }

    private static BrokerException invalid(@Nullable String problem) {
        return Problems.invalid(
                "the body is not a produce request: " + problem,
                "write it as in {\"records\":[{\"key\":\"k\",\"value\":{\"n\":1}}]}, with base64 for the binary Content-Type");
    }
}
