// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.util.stream.Collectors;

/** Prints the names and values that a schema contains. */
final class Literals {
    private static final int SHOWN_CHARACTERS = 200;

    private Literals() {}

    /** Returns JSON that is equal for equal values, such as 1 and 1.0. */
    static String canonical(JsonNode value) {
        if (value.isNumber()) {
            return value.decimalValue().stripTrailingZeros().toString();
        }
        if (value.isObject()) {
            return value.propertyStream()
                    .map(each -> TextNode.valueOf(each.getKey()) + ":" + canonical(each.getValue()))
                    .sorted()
                    .collect(Collectors.joining(",", "{", "}"));
        }
        return value.isArray()
                ? value.valueStream().map(Literals::canonical).collect(Collectors.joining(",", "[", "]"))
                : value.toString();
    }

    static String quote(String text) {
        return '"' + shown(text) + '"';
    }

    /** Returns text for a message: short, and without control characters. */
    static String shown(String text) {
        int half = SHOWN_CHARACTERS / 2;
        String part = text.length() > SHOWN_CHARACTERS
                ? text.substring(0, half) + "..." + text.substring(text.length() - half)
                : text;
        var shown = new StringBuilder();
        part.codePoints()
                .forEach(each -> shown.appendCodePoint(
                        Character.isISOControl(each) || Character.getType(each) == Character.SURROGATE ? '?' : each));
        return shown.toString();
    }
}
