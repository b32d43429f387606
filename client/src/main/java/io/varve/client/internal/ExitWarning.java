// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import io.varve.client.Subscription;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Warns when the JVM exits with an open subscription, whose daemon threads do not keep it alive. The shutdown hook exists
 * only while a subscription is open, so it retains no class loader afterwards.
 *
 * <p>Shutdown hooks run concurrently, and one of the application's may still close the subscription. The JVM does not
 * list its hooks, so this one warns only when no thread is left that could be one. If such a thread outlasts a short wait,
 * it stays silent instead of delaying the exit. <i>Thread-safe.</i>
 */
final class ExitWarning {
    private static final String THREAD_NAME = "varve-exit-warning";
    private static final long CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final int MAX_CHECKS = 10;

    private static final Set<String> NAMES_OF_NO_HOOK = Set.of(THREAD_NAME, "main", "DestroyJavaVM");

    /** Frames of the thread that called System.exit, and of the threads of executors and timers. */
    private static final Set<String> FRAMES_OF_NO_HOOK =
            Set.of("java.lang.Shutdown", "java.util.concurrent.ThreadPoolExecutor$Worker", "java.util.TimerThread");

    // Both are guarded by the class.
    private static final Map<Subscription, String> GROUPS = new LinkedHashMap<>();
    private static @Nullable Thread hook;

    private ExitWarning() {}

    static synchronized void opened(Subscription subscription, String group) {
        GROUPS.put(subscription, group);
        if (hook == null) {
            hook = new Thread(null, ExitWarning::run, THREAD_NAME, 0, false);
            try {
                Runtime.getRuntime().addShutdownHook(hook);
            } catch (IllegalStateException | SecurityException e) {
                // The JVM is already exiting, or allows no hooks. The subscription works without the warning.
            }
        }
    }

    static synchronized void closed(Subscription subscription) {
        GROUPS.remove(subscription);
        if (GROUPS.isEmpty() && hook != null) {
            try {
                Runtime.getRuntime().removeShutdownHook(hook);
            } catch (IllegalStateException | SecurityException e) {
                // The hook is running and will find nothing to report, or it was never added.
            }
            hook = null;
        }
    }

    private static synchronized List<String> groups() {
        return GROUPS.values().stream().distinct().toList();
    }

    private static void run() {
        for (int check = 0; check < MAX_CHECKS && !groups().isEmpty(); check++) {
            LockSupport.parkNanos(CHECK_INTERVAL_NANOS); // The first pause lets the JVM start the other hooks.
            if (Thread.getAllStackTraces().entrySet().stream().noneMatch(e -> mayBeHook(e.getKey(), e.getValue()))) {
                groups().forEach(ExitWarning::warn);
                return;
            }
        }
    }

    private static boolean mayBeHook(Thread thread, StackTraceElement[] stack) {
        if (Arrays.stream(stack).anyMatch(ExitWarning::isInClose)) {
            return true; // A hook that a daemon thread has created is a daemon itself.
        }
        return !thread.isDaemon()
                && !NAMES_OF_NO_HOOK.contains(thread.getName())
                && Arrays.stream(stack).noneMatch(frame -> FRAMES_OF_NO_HOOK.contains(frame.getClassName()));
    }

    private static boolean isInClose(StackTraceElement frame) {
        return frame.getClassName().startsWith("io.varve.client.")
                && frame.getMethodName().equals("close");
    }

    /** Logging libraries have stopped in their own hooks by now, and a first program often has none. */
    private static void warn(String group) {
        System.err.println("WARNING: the JVM is exiting while a Varve subscription of group " + group
                + " is open: call Subscription.await() in main to keep it running, and close the client in a shutdown"
                + " hook so that processed records are not delivered again");
    }
}
