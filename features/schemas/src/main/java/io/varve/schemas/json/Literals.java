// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.math.BigDecimal;
import java.util.stream.Collectors;

/** Prints the names and values that a schema contains. */
final class Literals {
    private static final int SHOWN_CHARACTERS = 200;

    private Literals() {}

    /** Returns JSON that is equal for equal values, such as 1 and 1.0. */
    static String canonical(JsonNode value) {
        if (value.isNumber()) {
            return number(value).toString();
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

    /** Returns a number without trailing zeros. BigDecimal's own method divides once for each zero. */
    static BigDecimal number(JsonNode value) {
        BigDecimal number = value.decimalValue();
        String digits = number.unscaledValue().toString();
        int zeros = 0;
        while (zeros < digits.length() && digits.charAt(digits.length() - 1 - zeros) == '0') {
            zeros++;
        }
        return number.signum() == 0 ? BigDecimal.ZERO : number.setScale(number.scale() - zeros);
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
