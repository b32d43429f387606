// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

/** The level of the node's own loggers, and the format of its log. <i>Immutable.</i> */
public record LoggingConfig(LogLevel level, LogFormat format) {
    public enum LogFormat {
        TEXT,
        JSON
    }

    public enum LogLevel {
        ERROR,
        WARN,
        INFO,
        DEBUG,
        TRACE
    }
}
