// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.atomic.LongAccumulator;
import org.jspecify.annotations.Nullable;

/**
 * Counts the failed allocations of direct memory. The count belongs to the process, as the JVM's limit does. The JVM has no hook for such a
 * failure, so {@link BufferPool} counts its own, and code that handles the errors of libraries calls {@link #countIfFailure}.
 *
 * <p>This class must not use Netty. A log filter calls it while Netty initializes, and a pool that is created then has no arenas. <i>Thread-safe.</i>
 */
public final class DirectMemory {
    private static final int CAUSES_MAX = 16;

    /** One error may be seen several times on its way up. This set also guards the writes of {@link #failures}. */
    private static final Set<Throwable> COUNTED = Collections.newSetFromMap(new WeakHashMap<>());

    private static volatile Failures failures = new Failures(0, null); // volatile: read without the lock

    private static final LongAccumulator LARGEST_PAYLOAD = new LongAccumulator(Math::max, 0);

    /** @param latest null while the count is zero */
    public record Failures(long count, @Nullable Throwable latest) {}

    private DirectMemory() {}

    public static Failures failures() {
        return failures;
    }

    /** Returns the size of the largest batch or run of batches that has arrived over gRPC, even if no memory was free for it. */
    public static long largestPayloadBytes() {
        return LARGEST_PAYLOAD.get();
    }

    static void notePayload(int bytes) {
        LARGEST_PAYLOAD.accumulate(bytes);
    }

    /** Returns whether a failed allocation of direct memory is among {@code thrown} and its causes, and counts it unless it was counted before. */
    public static boolean countIfFailure(@Nullable Throwable thrown) {
        Throwable cause = thrown;
        for (int depth = 0; cause != null && depth < CAUSES_MAX; depth++) {
            if (isFailure(cause)) {
                synchronized (COUNTED) {
                    if (COUNTED.add(cause)) {
                        failures = new Failures(failures.count() + 1, cause);
                    }
                }
                return true;
            }
            cause = cause.getCause();
        }
        return false;
    }

    /** The JDK's error has no class of its own, and Netty's exists twice, because Ratis has its own copy of Netty. */
    private static boolean isFailure(Throwable cause) {
        if (!(cause instanceof OutOfMemoryError)) {
            return false;
        }
        String message = String.valueOf(cause.getMessage());
        return message.contains("direct buffer memory") || message.contains("direct memory");
    }
}
