// SPDX-License-Identifier: Apache-2.0
package io.varve.node.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import io.varve.broker.security.AuditLog;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Keeps expected conditions from flooding the node's log. A line whose cause is an {@link ExpectedFailures expected failure} loses its stack trace. Such
 * lines, those marked {@link NodeLogging#REPETITIVE}, and the warnings of libraries are printed once per interval and kind; the next one that is printed says how many were left out.
 * <i>Not thread-safe.</i>
 */
final class FloodGuard {
    static final long INTERVAL_MILLIS = 30_000;
    static final int KINDS_MAX = 256;

    /** Libraries build their messages from ids, ports and counts, which must not make each line a kind of its own. */
    private static final Pattern WORD_WITH_DIGIT = Pattern.compile("\\b[A-Za-z_]*+\\d\\w*+");

    private static final int KIND_CHARS_MAX = 200;

    private static final class Kind {
        long printedMillis;
        long suppressed;
    }

    private final Map<String, Kind> kinds = new LinkedHashMap<>(16, 0.75f, true); // least recently used first

    /** Returns the line to print, or null if it is suppressed. */
    @Nullable
    ILoggingEvent filter(ILoggingEvent line) {
        Throwable thrown = line.getThrowableProxy() instanceof ThrowableProxy proxy ? proxy.getThrowable() : null;
        Throwable expected = ExpectedFailures.find(thrown);
        boolean isOurs = line.getLoggerName().startsWith("io.varve")
                || line.getLoggerName().equals(AuditLog.NAME);
        boolean isMarked = line.getMarkerList() != null && line.getMarkerList().contains(NodeLogging.REPETITIVE);
        if (!isMarked
                && (!line.getLevel().isGreaterOrEqual(Level.WARN)
                        || (isOurs && (expected == null || hasErrorId(line))))) {
            return line;
        }
        Throwable cause = expected == null ? thrown : expected;
        long suppressed = admit(kindOf(line, cause), line.getTimeStamp());
        if (suppressed < 0) {
            return null;
        }
        String text = line.getFormattedMessage()
                + (expected == null ? "" : ": " + expected)
                + (suppressed == 0 ? "" : " (" + suppressed + " similar lines were suppressed)");
        LoggingEvent copy = new LoggingEvent();
        copy.setLoggerName(line.getLoggerName());
        copy.setLoggerContextRemoteView(line.getLoggerContextVO());
        copy.setMDCPropertyMap(Map.of());
        copy.setLevel(line.getLevel());
        copy.setThreadName(line.getThreadName());
        copy.setInstant(line.getInstant());
        copy.setMessage(text);
        if (thrown != null && expected == null) {
            copy.setThrowableProxy(new ThrowableProxy(thrown));
        }
        return copy;
    }

    /** A client was told to look for this line by its id. */
    private static boolean hasErrorId(ILoggingEvent line) {
        return line.getLoggerName().endsWith(".BrokerException")
                || line.getLoggerName().endsWith(".CallGuard");
    }

    private static String kindOf(ILoggingEvent line, @Nullable Throwable cause) {
        // Some libraries log everything as "{}: {}", so the pattern alone does not tell their lines apart.
        String text = String.valueOf(
                line.getLoggerName().startsWith("io.varve") ? line.getMessage() : line.getFormattedMessage());
        String start = text.substring(0, Math.min(text.length(), KIND_CHARS_MAX));
        String shape = WORD_WITH_DIGIT.matcher(start).replaceAll("");
        return line.getLoggerName()
                + (cause == null ? "" : cause.getClass().getName())
                + shape.substring(0, Math.min(shape.length(), KIND_CHARS_MAX / 2));
    }

    /** Returns how many lines of this kind were suppressed before this one, or -1 if this one is suppressed too. */
    private long admit(String name, long nowMillis) {
        Kind kind = kinds.get(name);
        if (kind == null) {
            if (kinds.size() >= KINDS_MAX) {
                kinds.remove(kinds.keySet().iterator().next());
            }
            kind = new Kind();
            kinds.put(name, kind);
        } else if (Math.abs(nowMillis - kind.printedMillis) < INTERVAL_MILLIS) { // The wall clock may be set back.
            kind.suppressed++;
            return -1;
        }
        long suppressed = kind.suppressed;
        kind.suppressed = 0;
        kind.printedMillis = nowMillis;
        return suppressed;
    }
}
