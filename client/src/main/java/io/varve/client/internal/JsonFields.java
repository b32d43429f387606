// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;

/** Reads the top-level strings and numbers of a JSON object, which spares applications a JSON library. <i>Not thread-safe.</i> */
final class JsonFields {
    private final String text;
    private int position;

    private JsonFields(String text) {
        this.text = text;
    }

    /** Skips nested values and nulls. Returns an empty map if the text is not a complete object. */
    static Map<String, String> of(String json) {
        try {
            return new JsonFields(json.replaceFirst("^\ufeff", "").strip()).object();
        } catch (IndexOutOfBoundsException | IllegalArgumentException e) {
            return Map.of();
        }
    }

    private Map<String, String> object() {
        Map<String, String> fields = new HashMap<>();
        if (text.charAt(position++) != '{') {
            return fields;
        }
        String name = null;
        for (int depth = 1; depth > 0; ) {
            char next = text.charAt(position++);
            if (next == '{' || next == '[') {
                depth++;
            } else if (next == '}' || next == ']') {
                depth--;
            } else if (next == ',') {
                name = null;
            } else if (next != ':' && !Character.isWhitespace(next)) {
                String word = next == '"' ? string() : literal();
                if (depth == 1 && name == null) {
                    name = word;
                } else if (depth == 1 && name != null && next != 'n') {
                    fields.put(name, word);
                }
            }
        }
        return fields;
    }

    private String literal() {
        int start = position - 1;
        while (",]} \t\r\n".indexOf(text.charAt(position)) < 0) {
            position++;
        }
        return text.substring(start, position);
    }

    private String string() {
        StringBuilder value = new StringBuilder();
        for (char next = text.charAt(position++); next != '"'; next = text.charAt(position++)) {
            value.append(next == '\\' ? escaped(text.charAt(position++)) : next);
        }
        return value.toString();
    }

    private char escaped(char letter) {
        if (letter != 'u') {
            return "\"\\/\b\f\n\r\t".charAt("\"\\/bfnrt".indexOf(letter));
        }
        position += 4;
        return (char) HexFormat.fromHexDigits(text, position - 4, position);
    }
}
