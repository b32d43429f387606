// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.node.feature.NodeStep;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.StringJoiner;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts steps in order and stops them in the opposite order. A step that fails to stop does not keep the others from
 * stopping. Starting and stopping may come from different threads: a stop during the start takes effect before the
 * next step. <i>Thread-safe.</i>
 */
final class StepSequence {

    private static final Logger LOG = LoggerFactory.getLogger(StepSequence.class);
    static final long POLL_MILLIS = 100;
    static final long POLLS_PER_WARNING = 50;

    private final List<NodeStep> steps;
    private final Consumer<String> onStep;
    private final Deque<NodeStep> started = new ArrayDeque<>(); // guarded by this
    private volatile boolean stopWanted;

    /** @param onStep receives the name of each step before it starts */
    StepSequence(List<NodeStep> steps, Consumer<String> onStep) {
        this.steps = List.copyOf(steps);
        this.onStep = onStep;
    }

    /**
     * Starts all steps. If one fails, it and the earlier steps are stopped before its exception is thrown.
     *
     * @return false if a stop was requested meanwhile, in which case all steps are stopped
     */
    synchronized boolean start() throws Exception {
        StringJoiner times = new StringJoiner(", ");
        for (NodeStep step : steps) {
            if (stopWanted) {
                stop();
                return false;
            }
            onStep.accept(step.name());
            long begin = System.nanoTime();
            started.push(step);
            try {
                step.start();
            } catch (Exception | Error e) {
                stop();
                throw e;
            }
            times.add(step.name() + " " + millisSince(begin));
        }
        LOG.info("start-up took (ms): {}", times);
        return true;
    }

    /** Makes a start in progress stop all steps instead of starting the next one. It does not block. */
    void requestStop() {
        stopWanted = true;
    }

    /** Stops the started steps. It is idempotent, and a call during the start waits for the current step. */
    void stop() {
        requestStop();
        synchronized (this) {
            StringJoiner times = new StringJoiner(", ");
            while (!started.isEmpty()) {
                NodeStep step = started.pop();
                long begin = System.nanoTime();
                try {
                    step.stop();
                } catch (Exception e) {
                    LOG.warn("could not stop {}; continuing the shutdown", step.name(), e);
                }
                times.add(step.name() + " " + millisSince(begin));
            }
            if (times.length() > 0) {
                LOG.info("shutdown took (ms): {}", times);
            }
        }
    }

    /**
     * Lets a starting step wait for the quorum. There is no timeout, because the quorum may need this node's vote.
     *
     * @param stopped the message of the failure if the node is stopped first
     * @param warn runs every five seconds
     */
    static void await(Future<?> result, BooleanSupplier stopWanted, String stopped, Runnable warn)
            throws StartFailure, InterruptedException, ExecutionException {
        for (long polls = 1; ; polls++) {
            try {
                result.get(POLL_MILLIS, TimeUnit.MILLISECONDS);
                return;
            } catch (TimeoutException _) {
                if (stopWanted.getAsBoolean()) {
                    throw new StartFailure(StartFailure.Reason.QUORUM_UNAVAILABLE, stopped, "");
                }
                if (polls % POLLS_PER_WARNING == 0) {
                    warn.run();
                }
            }
        }
    }

    private static long millisSince(long beginNanos) {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beginNanos);
    }
}
