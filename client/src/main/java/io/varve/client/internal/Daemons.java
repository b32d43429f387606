// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;

/** Creates the client's named daemon threads. <i>Thread-safe.</i> */
public final class Daemons {
    private Daemons() {}

    /** Returns a factory whose threads are called {@code name}, {@code name-2} and so on. */
    public static ThreadFactory named(String name) {
        AtomicInteger count = new AtomicInteger();
        return task -> {
            int number = count.incrementAndGet();
            return new Daemon(task, number == 1 ? name : name + "-" + number);
        };
    }

    /** Returns whether this class created the current thread, which for application code means that it runs in a callback. */
    public static boolean isCurrentThread() {
        return Thread.currentThread() instanceof Daemon;
    }

    private static final class Daemon extends Thread {
        Daemon(Runnable task, String name) {
            super(task, name);
            setDaemon(true);
        }
    }
}
