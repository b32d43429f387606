// SPDX-License-Identifier: Apache-2.0
package io.varve.node.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.LayoutBase;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.RawValue;
import io.varve.broker.security.AuditLog;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.Locale;

/** Formats each event as one JSON object on one line, for {@code log.format: json}. <i>Thread-safe.</i> */
final class JsonLayout extends LayoutBase<ILoggingEvent> {
    private static final DateTimeFormatter MILLISECONDS =
            new DateTimeFormatterBuilder().appendInstant(3).toFormatter(Locale.ROOT);

    private final int nodeId;

    JsonLayout(int nodeId) {
        this.nodeId = nodeId;
    }

    @Override
    public String doLayout(ILoggingEvent event) {
        ObjectNode line = JsonNodeFactory.instance
                .objectNode()
                .put("time", MILLISECONDS.format(event.getInstant()))
                .put("level", event.getLevel().toString())
                .put("node", nodeId)
                .put("thread", event.getThreadName())
                .put("logger", event.getLoggerName());
        if (event.getLoggerName().equals(AuditLog.NAME)) {
            // The message is a JSON object already. Nesting it lets a log collector index its fields.
            line.putRawValue("audit", new RawValue(event.getFormattedMessage()));
        } else {
            line.put("message", event.getFormattedMessage());
        }
        if (event.getThrowableProxy() != null) {
            line.put("exception", ThrowableProxyUtil.asString(event.getThrowableProxy()));
        }
        return line + "\n";
    }
}
