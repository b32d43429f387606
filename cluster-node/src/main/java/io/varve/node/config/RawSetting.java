// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

/**
 * One setting before its value is parsed.
 *
 * @param name the dotted key; an element of a list has its index in brackets, as in {@code listeners[0].bind}
 * @param origin where it was set, for messages: {@code node.yaml:3} or {@code VARVE_NODE_IO_THREADS}
 */
public record RawSetting(String name, String text, String origin) {

    /** Returns a part of this setting, which keeps its name and origin for messages. */
    RawSetting withText(String part) {
        return new RawSetting(name, part, origin);
    }
}
