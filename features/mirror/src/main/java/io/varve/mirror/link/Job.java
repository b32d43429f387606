// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.link;

import io.varve.broker.error.BrokerException;
import io.varve.loop.Loop;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A run that is repeated with a pause, one at a time. <i>Confined to the loop.</i> */
final class Job {
    private final Loop loop;
    private final Function<Run, CompletableFuture<?>> work;
    private final long pauseNanos;
    private final long retryNanos;
    private @Nullable Run running;
    private @Nullable TaskFailure failure;
    private long dueNanos;

    /** @param retryMillis the pause after a failure */
    Job(Loop loop, long pauseMillis, long retryMillis, Function<Run, CompletableFuture<?>> work) {
        this.loop = loop;
        this.work = work;
        this.pauseNanos = pauseMillis * 1_000_000;
        this.retryNanos = retryMillis * 1_000_000;
        this.dueNanos = loop.nowNanos();
    }

    void startIfDue() {
        if (running != null || loop.nowNanos() - dueNanos < 0) {
            return;
        }
        Run run = new Run(loop);
        running = run;
        var unused = Run.done().thenCompose(start -> work.apply(run)).whenComplete((result, thrown) -> {
            running = null;
            dueNanos = loop.nowNanos() + (thrown == null ? pauseNanos : retryNanos);
            failure = null;
            if (thrown != null && BrokerException.unwrap(thrown) instanceof TaskFailure expected) {
                failure = expected;
            } else if (thrown != null) {
                failure =
                        new TaskFailure(TaskFailure.LOCAL, "the link's task has failed; its node's log has the cause");
                // A future would hide the exception.
                loop.post(() -> {
                    throw new IllegalStateException("the task of a link failed", thrown);
                });
            }
        });
    }

    /** Abandons the current run. The next one is due at once. */
    void restart() {
        if (running != null) {
            running.cancel();
            running = null;
        }
        failure = null;
        dueNanos = loop.nowNanos();
    }

    /** Returns why the last run failed, or null if it succeeded. */
    @Nullable
    TaskFailure failure() {
        return failure;
    }

    /** Returns what keeps the job from completing, as a sentence; empty if nothing does. */
    String blocker() {
        if (running != null && !running.blocker.isEmpty()) {
            return running.blocker;
        }
        return failure == null ? "" : failure.sentence;
    }
}
