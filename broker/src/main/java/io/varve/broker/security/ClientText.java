// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.security;

/** Prints text that a client chose. */
public final class ClientText {
    private ClientText() {}

    /** Keeps a client's text from ending its quotation, starting a line, or controlling a terminal. */
    public static String escaped(String text, int charsMax) {
        StringBuilder safe = new StringBuilder();
        for (int i = 0; i < Math.min(text.length(), charsMax); i++) {
            char c = text.charAt(i);
            if (c == '"' || c == '\\') {
                safe.append('\\').append(c);
            } else if ((c >= ' ' && c <= '~') || Character.isLetterOrDigit(c)) {
                safe.append(c);
            } else {
                safe.append("\\u%04x".formatted((int) c));
            }
        }
        return text.length() > charsMax ? safe + "..." : safe.toString();
    }
}
