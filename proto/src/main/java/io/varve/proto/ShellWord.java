// SPDX-License-Identifier: Apache-2.0
package io.varve.proto;

/** Writes a value into a hint so that the command can be pasted into a shell. Stateless. */
public final class ShellWord {
    private ShellWord() {}

    public static String of(String value) {
        return value.matches("[\\w.,:=/@%+-]+") ? value : "'" + value.replace("'", "'\\''") + "'";
    }
}
