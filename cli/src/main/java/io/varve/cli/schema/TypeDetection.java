// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.schema;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.varve.cli.CommandFailure;
import io.varve.proto.v1.SchemaType;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds the language of a schema file. Stateless. */
final class TypeDetection {
    private static final Pattern PROTOBUF =
            Pattern.compile("(?m)^\\h*((syntax|edition)\\s*=|package\\s+[\\w.]+\\s*;|(message|enum)\\s+\\w+\\s*\\{)");
    private static final String HINT = "add --type avro, --type protobuf or --type json";

    private TypeDetection() {}

    /** Refuses to guess for a text that is valid in two languages, such as {@code {"type": "string"}}. */
    static SchemaType of(String file, String text) {
        if (file.matches("(?is).*\\.(avsc|avro)")) {
            return SchemaType.SCHEMA_TYPE_AVRO;
        }
        if (file.matches("(?is).*\\.proto") || PROTOBUF.matcher(text).find()) {
            return SchemaType.SCHEMA_TYPE_PROTOBUF;
        }
        JsonNode root;
        try {
            root = JsonMapper.builder()
                    .enable(JsonReadFeature.ALLOW_JAVA_COMMENTS)
                    .build()
                    .readTree(text);
        } catch (JsonProcessingException e) {
            throw CommandFailure.usage(
                    file + " is neither Protobuf nor valid JSON"
                            + (e.getLocation() == null
                                    ? ""
                                    : " (line " + e.getLocation().getLineNr() + ", column "
                                            + e.getLocation().getColumnNr() + ")"),
                    "correct the file; for the registry's diagnosis, " + HINT);
        }
        String type = root.path("type").asText();
        if (root.isArray() || root.isTextual() || type.matches("record|enum|fixed|map|int|long|float|double|bytes")) {
            return SchemaType.SCHEMA_TYPE_AVRO;
        }
        if (type.matches("object|number|integer")
                || Stream.of(
                                "$schema",
                                "$id",
                                "$ref",
                                "$defs",
                                "definitions",
                                "properties",
                                "oneOf",
                                "anyOf",
                                "allOf",
                                "enum")
                        .anyMatch(root::has)) {
            return SchemaType.SCHEMA_TYPE_JSON;
        }
        throw root.has("schema")
                ? CommandFailure.usage(
                        file + " holds a message of the REST API, not a schema",
                        "extract the schema with jq -r .schema")
                : CommandFailure.usage("cannot tell whether " + file + " is an Avro schema or a JSON Schema", HINT);
    }
}
