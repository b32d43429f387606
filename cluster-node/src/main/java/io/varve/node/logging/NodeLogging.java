// SPDX-License-Identifier: Apache-2.0
package io.varve.node.logging;

import ch.qos.logback.classic.AsyncAppender;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.PatternLayout;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ConfiguratorRank;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import ch.qos.logback.core.spi.ContextAwareBase;
import io.varve.broker.security.AuditLog;
import io.varve.node.config.LoggingConfig;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.LongAdder;
import java.util.logging.LogRecord;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;
import org.slf4j.MarkerFactory;
import org.slf4j.bridge.SLF4JBridgeHandler;

/**
 * Logs text or JSON to standard output. It is set up in code because reading an XML file costs a fifth of a second at start-up. A logback.xml on
 * the class path takes precedence. Lines pass through a queue that drops them when it is full, so a blocked standard output never stalls a
 * partition.
 */
@ConfiguratorRank(ConfiguratorRank.CUSTOM_LOW_PRIORITY)
public final class NodeLogging extends ContextAwareBase implements Configurator {
    /** Marks a line that clients can cause at any rate. It is printed once per interval, at any level. */
    public static final Marker REPETITIVE = MarkerFactory.getMarker("REPETITIVE");

    private static final String NODE_PROPERTY = "node";
    private static final String ENCODER = "varve.encoder";
    private static final int QUEUED_LINES = 8192;
    private static final LongAdder DROPPED_AUDIT_LINES = new LongAdder();

    @Override
    public ExecutionStatus configure(LoggerContext context) {
        context.putProperty(NODE_PROPERTY, "-");
        var text = new PatternLayout();
        text.setContext(context);
        text.setPattern("%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level node=%property{node} [%thread] %logger{0}: "
                + "%replace(%msg){'[\\r\\n]+', ' | '}%n%ex");
        text.start();
        var encoder = new LayoutWrappingEncoder<ILoggingEvent>();
        encoder.setContext(context);
        encoder.setCharset(StandardCharsets.UTF_8);
        encoder.setLayout(text);
        encoder.start();
        context.putObject(ENCODER, encoder);
        var console = new ConsoleAppender<ILoggingEvent>();
        console.setContext(context);
        console.setEncoder(encoder);
        console.start();
        var guard = new FloodGuard();
        var own = context.getLogger("io.varve");
        var queue = new AsyncAppender() {
            @Override
            protected synchronized void append(ILoggingEvent logged) {
                ILoggingEvent line = own.isDebugEnabled() ? logged : guard.filter(logged);
                if (line == null) {
                    return;
                }
                if (getRemainingCapacity() > 0) {
                    super.append(line);
                } else if (line.getLoggerName().equals(AuditLog.NAME)) {
                    DROPPED_AUDIT_LINES.increment();
                }
            }
        };
        queue.setContext(context);
        queue.setName("standard output");
        queue.setQueueSize(QUEUED_LINES);
        queue.setDiscardingThreshold(0);
        queue.setNeverBlock(true);
        queue.addAppender(console);
        queue.start();
        var root = context.getLogger(Logger.ROOT_LOGGER_NAME);
        root.setLevel(Level.WARN);
        root.addAppender(queue);
        own.setLevel(Level.INFO);
        context.getLogger(AuditLog.NAME).setLevel(Level.INFO);
        context.addTurboFilter(new AllocationFailureFilter());
        context.addTurboFilter(new GroupWarningFilter());
        quietRatis(context);
        return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
    }

    /** Names the node in every line from now on, sets the format and the level of the node's own loggers, and takes over gRPC's lines. */
    @SuppressWarnings("unchecked") // configure() stored the encoder
    public static void apply(int nodeId, LoggingConfig logging) {
        takeOverJdkLogging();
        if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
            context.putProperty(NODE_PROPERTY, Integer.toString(nodeId));
            if (logging.format() == LoggingConfig.LogFormat.JSON
                    && context.getObject(ENCODER) instanceof LayoutWrappingEncoder<?> encoder) {
                ((LayoutWrappingEncoder<ILoggingEvent>) encoder).setLayout(new JsonLayout(nodeId));
            }
            context.getLogger("io.varve").setLevel(Level.toLevel(logging.level().name()));
        }
    }

    /** Passes the lines of {@code java.util.logging}, which gRPC uses, to the node's log instead of standard error. */
    static void takeOverJdkLogging() {
        SLF4JBridgeHandler.removeHandlersForRootLogger();
        java.util.logging.Logger.getLogger("").addHandler(new SLF4JBridgeHandler() {
            @Override
            public void publish(LogRecord line) {
                // A library's severe event is no error of the node by itself.
                if (line.getLevel().equals(java.util.logging.Level.SEVERE)) {
                    line.setLevel(java.util.logging.Level.WARNING);
                }
                super.publish(line);
            }
        });
    }

    /** Silences the Raft server before it closes. It would log an error for each request that other voters still send. */
    public static void quietRaftRequests() {
        if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
            context.getLogger("org.apache.ratis.server.RaftServer$Division").setLevel(Level.OFF);
        }
    }

    public static long droppedAuditLines() {
        return DROPPED_AUDIT_LINES.sum();
    }

    /** Writes out what is queued; nothing is logged afterwards. */
    public static void flush() {
        if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
            context.stop();
        }
    }

    private static void quietRatis(LoggerContext context) {
        context.getLogger("org.apache.ratis").setLevel(Level.WARN);
        // This logger prints a harmless warning at every start.
        context.getLogger("org.apache.ratis.metrics").setLevel(Level.ERROR);
        // While another voter is down, these loggers warn every few seconds, and print stack traces for a leadership
        // transfer to it.
        context.getLogger("org.apache.ratis.grpc.server.GrpcLogAppender").setLevel(Level.ERROR);
        context.getLogger("org.apache.ratis.grpc.server.GrpcServerProtocolService")
                .setLevel(Level.ERROR);
        context.getLogger("org.apache.ratis.server.impl.TransferLeadership").setLevel(Level.ERROR);
    }
}
