// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.LifeCycle;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes the Ratis server without two delays that would dominate a node's shutdown: the log writer's one-second poll of its empty queue, and the
 * two-second quiet period of the network threads.
 *
 * @param threads all threads that this server created, and no others
 */
record RatisShutdown(RaftServer.Division division, ThreadGroup threads, InetSocketAddress address) {
    private static final Logger LOG = LoggerFactory.getLogger(RatisShutdown.class);
    private static final String LOG_WRITER = "SegmentedRaftLogWorker";
    static final String CACHE_EVICTOR = "cacheEviction";
    private static final int SPARE = 16;
    private static final long LIMIT_NANOS = TimeUnit.SECONDS.toNanos(5);
    /** The time that Ratis needs to signal its writer after the log has closed. An earlier interrupt would be logged as a problem. */
    private static final long GRACE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    /** Returns when the log is closed and the address free, or after five seconds. */
    void run() {
        var closer = Thread.ofPlatform().name("raft-close").daemon().start(this::close);
        long deadline = System.nanoTime() + LIMIT_NANOS;
        long wakeAt = Long.MAX_VALUE;
        while (closer.isAlive() && System.nanoTime() - deadline < 0) {
            if (division.getInfo().getLifeCycleState() == LifeCycle.State.CLOSED) {
                if (addressIsFree()) {
                    return;
                }
            } else if (!division.getRaftLog().isOpened()) {
                wakeAt = Math.min(wakeAt, System.nanoTime() + GRACE_NANOS);
                if (System.nanoTime() - wakeAt >= 0) {
                    wakeLogWriter();
                }
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    /** Interrupts the idle log writer. This is safe, because the log is closed and every acknowledged entry was flushed. */
    private void wakeLogWriter() {
        for (Thread writer : named(threads, LOG_WRITER)) {
            if (writer.getState() == Thread.State.TIMED_WAITING) {
                writer.interrupt();
            }
        }
    }

    static List<Thread> named(ThreadGroup threads, String part) {
        var present = new Thread[threads.activeCount() + SPARE];
        return Arrays.stream(present, 0, threads.enumerate(present))
                .filter(thread -> thread.getName().contains(part))
                .toList();
    }

    /** Must precede the closing of the log, in which Ratis joins this thread under a lock that it may need. No new voter could start after that. */
    static void stopCacheEvictor(ThreadGroup threads) {
        try {
            for (Thread evictor : named(threads, CACHE_EVICTOR)) {
                evictor.interrupt();
                TimeUnit.NANOSECONDS.timedJoin(evictor, LIMIT_NANOS / 2);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void close() {
        try {
            stopCacheEvictor(threads);
            division.getRaftServer().close();
        } catch (IOException e) {
            LOG.warn("closing the Raft server failed", e);
        }
    }

    private boolean addressIsFree() {
        try {
            RatisStart.bindBriefly(address);
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
