// SPDX-License-Identifier: Apache-2.0
package io.varve.node.logging;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import io.grpc.Status;
import io.varve.storage.LogException;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class FloodGuardTest {
    private static final String OURS = "io.varve.node.partition.ReplicaDeletions";
    private static final String RATIS = "org.apache.ratis.server.impl.LeaderElection";

    private final LoggerContext context = new LoggerContext();
    private final FloodGuard guard = new FloodGuard();
    private long nowMillis = 1_000_000;

    private @Nullable ILoggingEvent warn(
            String logger, @Nullable Throwable cause, String pattern, Object... arguments) {
        LoggingEvent line = new LoggingEvent("", context.getLogger(logger), Level.WARN, pattern, cause, arguments);
        line.setTimeStamp(nowMillis);
        return guard.filter(line);
    }

    static Stream<Throwable> expected() {
        return Stream.of(
                new ConnectException("Connection refused"),
                new UnknownHostException("node-3"),
                Status.UNAVAILABLE.withDescription("io exception").asRuntimeException(),
                new RejectedExecutionException("terminated"),
                new LogException(LogException.Kind.CLOSED, "/data is closed"),
                new LogException(LogException.Kind.DISK_FULL, "no space"));
    }

    @ParameterizedTest
    @MethodSource("expected")
    void shouldPrintAnExpectedFailureOfManyPartitionsAsOneLineWithoutAStackTrace(Throwable cause) {
        List<ILoggingEvent> printed = IntStream.range(0, 1_000)
                .mapToObj(i -> warn(OURS, new CompletionException(cause), "partition {}: failed", "orders-" + i))
                .filter(Objects::nonNull)
                .toList();

        assertThat(printed).singleElement().satisfies(line -> {
            assertThat(line.getFormattedMessage()).isEqualTo("partition orders-0: failed: " + cause);
            assertThat(line.getThrowableProxy()).isNull();
        });
    }

    @Test
    void shouldSayAfterTheIntervalHowManyWarningsOfALibraryWereSuppressed() {
        assertThat(warn(RATIS, null, "n1@group-0A3F-LeaderElection1: no answer"))
                .isNotNull();
        assertThat(warn(RATIS, null, "n1@group-0A3F-LeaderElection2: no answer"))
                .isNull();
        assertThat(warn(RATIS, null, "n1@group-0A3F-LeaderElection10: no answer"))
                .isNull();
        assertThat(warn(RATIS, null, "n1@group-0A3F: something else")).isNotNull();

        nowMillis += FloodGuard.INTERVAL_MILLIS;

        assertThat(warn(RATIS, null, "n1@group-0A3F-LeaderElection11: no answer")
                        .getFormattedMessage())
                .endsWith("no answer (2 similar lines were suppressed)");
    }

    @Test
    void shouldPrintAMarkedInfoLineOncePerInterval() {
        assertThat(Stream.of("a", "b", "c")
                        .map(id -> {
                            var line = new LoggingEvent(
                                    "", context.getLogger(OURS), Level.INFO, "aborted {}", null, new Object[] {id});
                            line.addMarker(NodeLogging.REPETITIVE);
                            line.setTimeStamp(nowMillis);
                            return guard.filter(line);
                        })
                        .filter(Objects::nonNull))
                .extracting(ILoggingEvent::getFormattedMessage)
                .containsExactly("aborted a");
    }

    @Test
    void shouldKeepTheStackTraceOfAnUnexpectedFailure() {
        for (Throwable bug : List.of(
                new IllegalStateException(),
                Status.INTERNAL.asRuntimeException(),
                new LogException(LogException.Kind.IO, "EIO"))) {
            assertThat(warn(OURS, bug, "failed").getThrowableProxy()).isNotNull();
            assertThat(warn(OURS, bug, "failed").getThrowableProxy()).isNotNull();
            assertThat(warn(RATIS, bug, "failed").getThrowableProxy()).isNotNull();
        }
    }

    @Test
    void shouldSuppressNeitherOurPlainWarningsNorALineWithAnErrorId() {
        for (int i = 0; i < 3; i++) {
            assertThat(warn(OURS, null, "partition {}: damaged", i)).isNotNull();
            assertThat(warn("io.varve.transport.CallGuard", new ConnectException(), "error id {}", i))
                    .isNotNull();
        }
    }
}
