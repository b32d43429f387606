// SPDX-License-Identifier: Apache-2.0
package io.varve.it.soak;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.StatusException;
import io.varve.client.NewTopic;
import io.varve.client.ProducerRecord;
import io.varve.it.RestSchemas;
import io.varve.proto.v1.DecodeValuesRequest;
import io.varve.proto.v1.EncodeValuesRequest;
import io.varve.proto.v1.RegisterSchemaRequest;
import io.varve.proto.v1.Schema;
import io.varve.proto.v1.SchemaServiceGrpc;
import io.varve.proto.v1.SchemaServiceGrpc.SchemaServiceBlockingV2Stub;
import io.varve.proto.v1.SchemaType;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Random;

/** Registers new schemas of all three languages, uses each through other nodes, and deletes it later. One topic validates its records. */
final class SchemaLoad {
    private static final String TOPIC = "validated";
    private static final int LIVE_SUBJECTS = 30;

    /** With this much text in each schema, a node's cache of parsed schemas fills within the first quarter of an hour. */
    private static final String DESCRIPTION = "x".repeat(2_000);

    private final Clients clients;
    private final List<Channel> nodes;
    private final List<String> urls;
    private final HttpClient http = HttpClient.newHttpClient();
    private long deletedRounds;
    private int highestId;

    SchemaLoad(Clients clients, List<Channel> nodes, List<String> urls) {
        this.clients = clients;
        this.nodes = nodes;
        this.urls = urls;
    }

    void start() throws IOException {
        RestSchemas.register(urls.get(0), TOPIC + "-value", "string");
        clients.create(NewTopic.of(TOPIC, 3, 3).config("confluent.value.schema.validation", true));
        var producer = clients.producer().build();
        clients.workloads().every(Duration.ofSeconds(5), "new-schemas", this::useNewSchema);
        clients.workloads().every(Duration.ofSeconds(10), TOPIC, (round, random) -> {
            producer.sendSync(ProducerRecord.of(
                    TOPIC, encode(TOPIC + "-value", "\"text\"", random).toByteArray()));
        });
    }

    private void useNewSchema(long round, Random random) throws Exception {
        int id = register(subject(round), schema(round), random);
        assertThat(id).as("the id of a new schema").isGreaterThan(highestId);
        highestId = id;
        assertThat(rest("GET", "/schemas/ids/" + id, random)).contains("f" + round);
        var encoded = DecodeValuesRequest.newBuilder().addValues(encode(subject(round), value(round), random));
        var decoded = stub(random).decodeValues(encoded.build()).getValues(0);
        if (decoded.getError().getRetriable()) {
            throw new IOException(decoded.getError().getMessage());
        }
        assertThat(decoded.getJson()).as("%s", decoded).isEqualTo(value(round));

        for (; deletedRounds <= round - LIVE_SUBJECTS; deletedRounds++) {
            String path = "/subjects/" + subject(deletedRounds);
            rest("DELETE", path, random);
            rest("DELETE", path + "?permanent=true", random);
            assertThat(rest("GET", path + "/versions?deleted=true", random)).contains("40401");
        }
    }

    private static String subject(long round) {
        return "subject-" + round;
    }

    private static String value(long round) {
        return "{\"f%d\":\"text\"}".formatted(round);
    }

    private static Schema schema(long round) {
        Schema.Builder schema = Schema.newBuilder();
        switch ((int) (round % 3)) {
            case 0 -> schema.setType(SchemaType.SCHEMA_TYPE_AVRO).setText("""
                    {"type": "record", "name": "R", "fields": [{"name": "f%d", "type": "string", "doc": "%s"}]}""");
            case 1 -> schema.setType(SchemaType.SCHEMA_TYPE_JSON).setText("""
                    {"type": "object", "properties": {"f%d": {"type": "string", "description": "%s"}}}""");
            default -> schema.setType(SchemaType.SCHEMA_TYPE_PROTOBUF).setText("""
                    syntax = "proto3"; message M { string f%d = 1; } option go_package = "%s";""");
        }
        return schema.setText(schema.getText().formatted(round, DESCRIPTION)).build();
    }

    private int register(String subject, Schema schema, Random random) throws StatusException {
        var request = RegisterSchemaRequest.newBuilder().setSubject(subject).setSchema(schema);
        return stub(random).registerSchema(request.build()).getVersion().getId();
    }

    private ByteString encode(String subject, String json, Random random) throws StatusException {
        var request = EncodeValuesRequest.newBuilder().setSubject(subject).addValues(json);
        return stub(random).encodeValues(request.build()).getValues(0).getValue();
    }

    private SchemaServiceBlockingV2Stub stub(Random random) {
        return SchemaServiceGrpc.newBlockingV2Stub(nodes.get(random.nextInt(nodes.size())))
                .withDeadlineAfter(Clients.TIMEOUT);
    }

    /** Returns the body of a success or of a final refusal. */
    private String rest(String method, String path, Random random) throws IOException, InterruptedException {
        var request = HttpRequest.newBuilder(URI.create(urls.get(random.nextInt(urls.size())) + path))
                .method(method, HttpRequest.BodyPublishers.noBody())
                .timeout(Clients.TIMEOUT);
        var response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() >= 500) {
            throw new IOException(response.body());
        }
        return response.body();
    }
}
