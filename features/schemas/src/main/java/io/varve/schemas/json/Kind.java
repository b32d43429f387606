// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.json;

import com.fasterxml.jackson.databind.JsonNode;

/** The types of JSON values, divided so that no two overlap. */
enum Kind {
    NULL("null"),
    BOOLEAN("boolean"),
    INTEGER("integer"),
    FRACTION("number"),
    STRING("string"),
    ARRAY("array"),
    OBJECT("object");

    final String type;

    Kind(String type) {
        this.type = type;
    }

    boolean belongsTo(String name) {
        return type.equals(name) || (this == INTEGER && name.equals("number"));
    }

    static Kind of(JsonNode value) {
        return switch (value.getNodeType()) {
            case BOOLEAN -> BOOLEAN;
            case NUMBER -> Literals.number(value).scale() <= 0 ? INTEGER : FRACTION;
            case STRING -> STRING;
            case ARRAY -> ARRAY;
            case OBJECT -> OBJECT;
            default -> NULL;
        };
    }
}
