// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates the node's thread pools. Each has a fixed maximum of named daemon threads, which exit when idle. */
final class ThreadPools {

    private static final Logger LOG = LoggerFactory.getLogger(ThreadPools.class);
    private static final long IDLE_SECONDS = 30;
    private static final long STOP_SECONDS = 10;

    private ThreadPools() {}

    /** Creates a pool with an unbounded queue. Callers must limit their tasks, for example to one per log, reader or call. */
    static ExecutorService fixed(String name, int threads) {
        ThreadFactory factory = Thread.ofPlatform().name(name + "-", 0).daemon().factory();
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                threads, threads, IDLE_SECONDS, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), factory);
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    /** Lets queued tasks finish. It does not interrupt them, because an interrupt closes the file channel that a thread is using. */
    static void stop(String name, ExecutorService pool) throws InterruptedException {
        pool.shutdown();
        if (!pool.awaitTermination(STOP_SECONDS, TimeUnit.SECONDS)) {
            LOG.warn(
                    "the {} threads are still busy after {} s; continuing the shutdown without them",
                    name,
                    STOP_SECONDS);
        }
    }
}
