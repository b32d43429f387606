// SPDX-License-Identifier: Apache-2.0
package io.varve.node.logging;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.varve.broker.security.AuditLog;
import java.io.IOException;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class JsonLayoutTest {
    @Test
    void shouldKeepAMessageAndItsStackTraceOnOneLine() throws IOException {
        String message = "topic \"a\"\r\n{\"level\":\"ERROR\"} \\ \u00e4";

        JsonNode line = logged("io.varve.Sample", message, new IOException("outer", new IOException("inner")));

        assertThat(line.get("time").asText()).isEqualTo("1970-01-01T00:00:01.000Z");
        assertThat(line.get("level").asText()).isEqualTo("INFO");
        assertThat(line.get("node").intValue()).isEqualTo(7);
        assertThat(line.get("message").asText()).isEqualTo(message);
        assertThat(line.get("exception").asText()).contains("outer", "Caused by: java.io.IOException: inner");
    }

    @Test
    void shouldNestTheFieldsOfAnAuditEvent() throws IOException {
        JsonNode line = logged(AuditLog.NAME, "{\"event\":\"refused\"}", null);

        assertThat(line.at("/audit/event").asText()).isEqualTo("refused");
        assertThat(line.has("message")).isFalse();
    }

    private static JsonNode logged(String logger, String message, @Nullable Throwable cause) throws IOException {
        var event = new LoggingEvent("", new LoggerContext().getLogger(logger), Level.INFO, message, cause, null);
        event.setInstant(Instant.ofEpochSecond(1));
        String text = new JsonLayout(7).doLayout(event);
        assertThat(text).endsWith("\n").hasLineCount(1);
        return new ObjectMapper().readTree(text);
    }
}
