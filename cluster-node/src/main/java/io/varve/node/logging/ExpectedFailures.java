// SPDX-License-Identifier: Apache-2.0
package io.varve.node.logging;

import io.varve.metadata.MetadataRejection;
import io.varve.storage.LogException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.channels.ClosedChannelException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** The failures that a missing node, a full disk or a shutdown causes. Their stack traces tell an operator nothing. */
final class ExpectedFailures {
    private static final int CAUSES_MAX = 16;

    private static final List<Class<? extends Throwable>> TYPES = List.of(
            SocketException.class,
            SocketTimeoutException.class,
            UnknownHostException.class,
            ClosedChannelException.class,
            TimeoutException.class,
            CancellationException.class,
            InterruptedException.class,
            RejectedExecutionException.class,
            MetadataRejection.class);

    /** These types are matched by name, because Ratis has its own copy of gRPC, and only the metadata module may depend on Ratis. */
    private static final Set<String> GRPC_TYPES = Set.of("StatusException", "StatusRuntimeException");

    private static final List<String> GRPC_CODES = List.of("UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED");
    private static final Set<String> RATIS_TYPES = Set.of(
            "AlreadyClosedException",
            "TimeoutIOException",
            "ServerNotReadyException",
            "NotLeaderException",
            "LeaderNotReadyException",
            "LeaderSteppingDownException",
            "TransferLeadershipException");

    private ExpectedFailures() {}

    /** Returns the outermost expected failure among {@code thrown} and its causes, or null if there is none. */
    static @Nullable Throwable find(@Nullable Throwable thrown) {
        Throwable cause = thrown;
        for (int depth = 0; cause != null && depth < CAUSES_MAX; depth++) {
            if (isExpected(cause)) {
                return cause;
            }
            cause = cause.getCause();
        }
        return null;
    }

    private static boolean isExpected(Throwable cause) {
        if (cause instanceof LogException log) {
            return log.kind() == LogException.Kind.CLOSED || log.kind() == LogException.Kind.DISK_FULL;
        }
        String type = cause.getClass().getSimpleName();
        if (GRPC_TYPES.contains(type)) {
            return GRPC_CODES.stream().anyMatch(String.valueOf(cause.getMessage())::startsWith);
        }
        return RATIS_TYPES.contains(type) || TYPES.stream().anyMatch(each -> each.isInstance(cause));
    }
}
