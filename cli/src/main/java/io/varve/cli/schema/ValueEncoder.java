// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.schema;

import static io.varve.cli.schema.SchemaCommand.word;
import static io.varve.proto.v1.SchemaServiceGrpc.getEncodeValuesMethod;
import static io.varve.proto.v1.SchemaServiceGrpc.getGetSchemaVersionMethod;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import io.varve.cli.AdminCalls;
import io.varve.cli.CommandFailure;
import io.varve.proto.v1.EncodeValuesRequest;
import io.varve.proto.v1.EncodeValuesResponse;
import io.varve.proto.v1.EncodedValue;
import io.varve.proto.v1.GetSchemaVersionRequest;
import io.varve.proto.v1.Schema;
import io.varve.proto.v1.SchemaType;
import io.varve.proto.v1.SchemaVersion;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Converts JSON to the wire format, with the version that a name stood for at the start. Confined to one thread. */
public final class ValueEncoder {
    private final AdminCalls calls;
    private final VersionName name;
    private final String messageType;
    private final Schema schema;
    private final @Nullable JsonValidation validation;

    /** @param messageType empty for the first message of a Protobuf schema */
    public ValueEncoder(AdminCalls calls, VersionName wanted, String messageType) {
        SchemaVersion version = get(calls, wanted.request());
        SchemaType type = version.getSchema().getType();
        this.calls = calls;
        this.name = VersionName.of(version);
        this.messageType = messageType;
        this.schema = version.getSchema();
        if (!messageType.isEmpty() && type != SchemaType.SCHEMA_TYPE_PROTOBUF) {
            throw CommandFailure.usage(
                    "a message type needs a Protobuf schema, but " + name + " is " + word(type), "omit the option");
        }
        this.validation = type == SchemaType.SCHEMA_TYPE_JSON
                ? new JsonValidation(
                        version,
                        reference -> get(calls, reference.request().setIncludeDeleted(true))
                                .getSchema())
                : null;
    }

    private static SchemaVersion get(AdminCalls calls, GetSchemaVersionRequest.Builder request) {
        return calls.call(getGetSchemaVersionMethod(), request.build()).getVersion();
    }

    /** Gives the JSON types of each top-level field. It gives none for Protobuf, which accepts numbers and booleans as strings. */
    public Function<String, Set<String>> fieldTypes() throws IOException {
        JsonNode parsed = new ObjectMapper()
                .enable(JsonParser.Feature.ALLOW_COMMENTS)
                .readTree(schema.getType() == SchemaType.SCHEMA_TYPE_PROTOBUF ? "{}" : schema.getText());
        return field -> FieldTypes.of(parsed, field);
    }

    /** Sends the values to the registry. The supplier waits for the response, and returns one result for each value. */
    public Supplier<List<EncodedValue>> start(List<ByteString> values) {
        CompletableFuture<EncodeValuesResponse> first = send(values);
        return () -> {
            List<EncodedValue> results = new ArrayList<>();
            while (results.size() < values.size()) {
                var response = results.isEmpty() ? first : send(values.subList(results.size(), values.size()));
                for (EncodedValue result : calls.join("the response", response).getValuesList()) {
                    results.add(validated(result, values.get(results.size())));
                }
            }
            return results;
        };
    }

    private CompletableFuture<EncodeValuesResponse> send(List<ByteString> values) {
        var request = EncodeValuesRequest.newBuilder()
                .setSubject(name.subject())
                .setVersion(name.version())
                .setMessageType(messageType);
        values.forEach(request::addValuesBytes);
        return calls.messages().call(getEncodeValuesMethod(), request.build());
    }

    private EncodedValue validated(EncodedValue result, ByteString json) {
        String problem = result.hasError() || validation == null ? "" : validation.problems(json.toStringUtf8());
        if (problem.isEmpty()) {
            return result;
        }
        EncodedValue.Builder refused = result.toBuilder();
        refused.getErrorBuilder().setMessage("the JSON does not match " + name + ": " + problem);
        return refused.build();
    }
}
