// SPDX-License-Identifier: Apache-2.0
package io.varve.proto;

import java.util.regex.Pattern;

/** Writes a value into a hint so that the command can be pasted into a shell. Stateless. */
public final class ShellWord {
    private static final Pattern PLAIN = Pattern.compile("[\\w.,:=/@%+-]+");

    private ShellWord() {}

    public static String of(String value) {
        return PLAIN.matcher(value).matches() ? value : "'" + value.replace("'", "'\\''") + "'";
    }
}
