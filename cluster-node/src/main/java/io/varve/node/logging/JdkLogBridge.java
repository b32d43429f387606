// SPDX-License-Identifier: Apache-2.0
package io.varve.node.logging;

import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.SimpleFormatter;
import org.slf4j.LoggerFactory;

/** Passes the lines of {@code java.util.logging}, which gRPC uses, to the node's log instead of standard error. */
final class JdkLogBridge extends Handler {
    private final SimpleFormatter formatter = new SimpleFormatter();

    /** Replaces the handlers of the root logger. */
    static void install() {
        var root = java.util.logging.Logger.getLogger("");
        for (Handler handler : root.getHandlers()) {
            root.removeHandler(handler);
        }
        root.addHandler(new JdkLogBridge());
    }

    @Override
    public void publish(LogRecord line) {
        var log = LoggerFactory.getLogger(String.valueOf(line.getLoggerName()));
        String text = formatter.formatMessage(line);
        int level = line.getLevel().intValue();
        if (level >= Level.WARNING.intValue()) { // A library's severe event is no error of the node by itself.
            log.warn(text, line.getThrown());
        } else {
            log.info(text, line.getThrown());
        }
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
}
