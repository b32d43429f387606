// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import io.varve.client.Subscription;
import io.varve.client.VarveException;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * When the JVM exits, sends the pending records of open producers, and warns of open subscriptions, whose daemon threads do
 * not keep it alive. The shutdown hook exists only while one of them is open, so it retains no class loader afterwards.
 *
 * <p>Shutdown hooks run concurrently, and one of the application's may still send, or close the client. This one
 * therefore closes nothing. The JVM does not list its hooks, so this one waits a short while for threads that could be
 * one. If such a thread outlasts that, there is no warning, and later sends wait for their records themselves.
 * <i>Thread-safe.</i>
 */
public final class ExitHook {
    /** A producer. */
    public interface Sending {
        /** Sends the pending records and stays open. It throws a failure that the application has not taken. */
        void sendAtExit();
    }

    private static final String THREAD_NAME = "varve-exit";
    private static final long CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final int MAX_CHECKS = 10;

    private static final Set<String> NAMES_OF_NO_HOOK = Set.of(THREAD_NAME, "main", "DestroyJavaVM");

    /** Frames of the thread that called System.exit, and of the threads of executors and timers. */
    private static final Set<String> FRAMES_OF_NO_HOOK =
            Set.of("java.lang.Shutdown", "java.util.concurrent.ThreadPoolExecutor$Worker", "java.util.TimerThread");

    // Both are guarded by the class.
    private static final Map<Object, String> GROUPS = new LinkedHashMap<>();
    private static @Nullable Thread hook;

    private static volatile boolean isLate;

    private ExitHook() {}

    /** Returns whether the JVM is exiting, and this hook may miss a record that was sent just before. */
    public static boolean isLate() {
        return isLate;
    }

    static synchronized void opened(Object part, String group) {
        if (!(part instanceof Subscription || part instanceof Sending)) {
            return;
        }
        GROUPS.put(part, group);
        if (hook == null) {
            hook = new Thread(null, ExitHook::run, THREAD_NAME, 0, false);
            try {
                Runtime.getRuntime().addShutdownHook(hook);
            } catch (IllegalStateException e) {
                isLate = true;
            }
        }
    }

    static synchronized void closed(Object part) {
        GROUPS.remove(part);
        if (GROUPS.isEmpty() && hook != null) {
            try {
                Runtime.getRuntime().removeShutdownHook(hook);
            } catch (IllegalStateException e) {
                // The hook is running and will find nothing to report, or it was never added.
            }
            hook = null;
        }
    }

    private static synchronized Map<Object, String> open() {
        return new LinkedHashMap<>(GROUPS);
    }

    private static void run() {
        boolean isLastHook = false;
        for (int check = 0; check < MAX_CHECKS && !isLastHook && !open().isEmpty(); check++) {
            LockSupport.parkNanos(CHECK_INTERVAL_NANOS); // The first pause lets the JVM start the other hooks.
            isLastHook =
                    Thread.getAllStackTraces().entrySet().stream().noneMatch(e -> mayBeHook(e.getKey(), e.getValue()));
        }
        isLate = true;
        Set<String> groups = new LinkedHashSet<>();
        for (var part : open().entrySet()) {
            if (part.getKey() instanceof Sending producer) {
                send(producer);
            } else if (isLastHook && groups.add(part.getValue())) {
                warn("the JVM is exiting while a Varve subscription of group " + part.getValue()
                        + " is open: call Subscription.await() in main to keep it running, and close the client in a"
                        + " shutdown hook so that processed records are not delivered again");
            }
        }
    }

    private static void send(Sending producer) {
        try {
            producer.sendAtExit();
        } catch (VarveException e) {
            warn("the JVM is exiting with an open Varve producer; " + e.getMessage());
        }
    }

    private static boolean mayBeHook(Thread thread, StackTraceElement[] stack) {
        if (Arrays.stream(stack).anyMatch(ExitHook::isInClose)) {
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
    private static void warn(String problem) {
        System.err.println("WARNING: " + problem);
    }
}
