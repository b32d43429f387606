// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.schema;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Collections;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;

/** Finds the JSON types that a top-level field of an Avro record or a JSON Schema may have. Stateless. */
final class FieldTypes {
    private static final Set<String> NUMBERS = Set.of("int", "long", "float", "double", "integer");

    private FieldTypes() {}

    /** Returns names such as {@code string}, {@code number}, {@code boolean} and {@code null}, or none for an unknown field. */
    static Set<String> of(JsonNode schema, String field) {
        JsonNode type = schema.path("properties").path(field);
        for (JsonNode declared : schema.path("fields")) {
            type = declared.path("name").asText().equals(field) ? declared : type;
        }
        Set<String> names = new HashSet<>();
        collect(schema, type, names, Collections.newSetFromMap(new IdentityHashMap<>()));
        return names;
    }

    private static void collect(JsonNode schema, JsonNode type, Set<String> names, Set<JsonNode> visited) {
        if (type.isTextual()) {
            names.add(NUMBERS.contains(type.asText()) ? "number" : type.asText());
        } else if (type.isArray()) {
            type.forEach(branch -> collect(schema, branch, names, visited));
        } else if (type.path("logicalType").asText().equals("decimal")) {
            names.add("number");
        } else if (visited.add(type)) {
            String reference = type.path("$ref").asText();
            if (reference.startsWith("#/")) {
                collect(schema, schema.at(reference.substring(1)), names, visited);
            }
            for (String keyword : List.of("type", "anyOf", "oneOf", "allOf")) {
                collect(schema, type.path(keyword), names, visited);
            }
        }
    }
}
