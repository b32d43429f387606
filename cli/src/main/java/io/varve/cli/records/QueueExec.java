// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import io.varve.cli.CommandFailure;
import io.varve.cli.Console;
import io.varve.cli.Failures;
import io.varve.cli.Interruption;
import io.varve.cli.records.QueueWork.Decision;
import io.varve.client.Delivery;
import io.varve.client.DeliveryHandler;
import io.varve.client.Subscription;
import io.varve.client.internal.messages.ReturnableDelivery;
import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Runs a shell command for each record of a queue, and settles the record by its exit code. Thread-safe. */
final class QueueExec {
    /** EX_DATAERR of sysexits.h: the input is wrong, so another attempt would fail too. */
    static final int REJECTING_EXIT_CODE = 65;

    private static final long POLL_MILLIS = 250;

    /** One record can make its command break a pipe, but this many in a row mean that the output has no reader. */
    private static final int BROKEN_PIPES_MAX = 3;

    /** After the grace period, how long the commands may take to end and their records to be returned. */
    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(15);

    private final Console console;
    private final RecordProcess command;
    private final QueueWork work;
    private final int threads;
    private final Duration grace;

    /** The records that the handler threads have asked for; an idle thread asks for one. */
    private final AtomicLong requested;

    private final AtomicLong started = new AtomicLong();
    private final AtomicLong finished = new AtomicLong();
    private final AtomicBoolean hasRun = new AtomicBoolean();
    private final Set<String> brokenPipes = ConcurrentHashMap.newKeySet();
    private final CountDownLatch stop = new CountDownLatch(1);
    private final CountDownLatch paused = new CountDownLatch(1);
    private volatile boolean isTerminating; // volatile: read by the handler threads
    private volatile @Nullable CommandFailure unusable; // volatile: set by a handler thread

    /** @param grace how long running commands may continue after a signal */
    QueueExec(Console console, RecordProcess command, QueueWork work, int concurrency, Duration grace) {
        this.grace = grace;
        this.console = console;
        this.command = command;
        this.work = work;
        this.threads = (int) Math.min(concurrency, work.limit());
        this.requested = new AtomicLong(threads);
    }

    /** @param worker starts a worker with this many threads, which requests records only for idle ones */
    void run(BiFunction<Integer, DeliveryHandler<byte[], byte[]>, Subscription> worker) throws InterruptedException {
        try (Interruption interruption = Interruption.stopsBy(this::stop, grace.plus(SHUTDOWN_TIMEOUT))) {
            Subscription subscription = worker.apply(threads, this::handle);
            try (subscription) {
                try {
                    awaitEnd(subscription);
                } finally {
                    subscription.pause();
                    paused.countDown();
                    awaitCommands(subscription);
                }
            }
            subscription.ended().join();
            work.report();
        }
        CommandFailure failure = unusable;
        if (failure != null) {
            throw failure;
        }
    }

    /** Begins the grace period. */
    void stop() {
        stop.countDown();
    }

    private void awaitEnd(Subscription subscription) throws InterruptedException {
        long before = 0;
        while (!stop.await(POLL_MILLIS, TimeUnit.MILLISECONDS)
                && !subscription.ended().isDone()
                && finished.get() < work.limit()) {
            boolean wasIdle = started.get() == before;
            if (wasIdle && work.isFinished() && started.get() == before) {
                return;
            }
            before = finished.get();
        }
    }

    /** Waits for the running commands. After a signal, terminates those that outlast the grace period. */
    private void awaitCommands(Subscription subscription) {
        boolean isDrained = false;
        while (!isDrained && stop.getCount() > 0 && !subscription.ended().isDone()) {
            isDrained = subscription.drain(Duration.ofMillis(POLL_MILLIS));
        }
        if (!isDrained && !subscription.drain(grace)) {
            isTerminating = true;
            command.terminateAll();
        }
    }

    private void handle(Delivery<byte[], byte[]> delivery) throws InterruptedException {
        started.incrementAndGet();
        try {
            int exitCode = command.run(work.queue(), delivery);
            settle(delivery, exitCode);
            stopIfUnusable(delivery, exitCode);
        } catch (TimeoutException e) {
            release(delivery, String.valueOf(e.getMessage()));
        } catch (IOException e) {
            release(delivery, "the command could not be started: " + e.getMessage());
        } catch (CommandFailure | CompletionException e) {
            // The registry cannot decode now, which must not use up the deliveries of the queue's records.
            unusable = Failures.of(e);
            stop.countDown();
            paused.await();
            work.track(
                    delivery,
                    Decision.RETURNED,
                    delivery instanceof ReturnableDelivery returnable
                            ? returnable.giveBack()
                            : delivery.release("the worker is stopping"));
        } finally {
            finished.incrementAndGet();
        }
        // Returning asks for another record, which would exceed the limit.
        if (requested.incrementAndGet() > work.limit() || stop.getCount() == 0) {
            paused.await();
        }
    }

    private void settle(Delivery<byte[], byte[]> delivery, int exitCode) throws InterruptedException {
        String reason = "the command exited with code " + exitCode;
        if (exitCode == 0) {
            work.track(delivery, Decision.ACCEPTED, delivery.ack());
        } else if (wasInterrupted(exitCode) && delivery instanceof ReturnableDelivery returnable) {
            note("returned", delivery, "the worker is stopping");
            work.track(delivery, Decision.RETURNED, returnable.giveBack());
        } else if (exitCode == REJECTING_EXIT_CODE) {
            note("rejected", delivery, reason);
            work.track(delivery, Decision.REJECTED, delivery.reject(reason));
        } else {
            release(delivery, reason);
        }
    }

    /** Returns whether a shutdown ended the command. Ctrl-C and systemd signal all processes, and the worker may notice it a moment later. */
    private boolean wasInterrupted(int exitCode) throws InterruptedException {
        return isTerminating
                || (RecordProcess.isStopSignal(exitCode) && stop.await(POLL_MILLIS, TimeUnit.MILLISECONDS));
    }

    /** Stops the worker if the command cannot run or its output is closed, which would use up the deliveries of every record in the queue. */
    private void stopIfUnusable(Delivery<byte[], byte[]> delivery, int exitCode) {
        if (exitCode != RecordProcess.BROKEN_PIPE_EXIT_CODE) {
            brokenPipes.clear();
        } else if (brokenPipes.add(QueueWork.name(delivery.record())) && brokenPipes.size() >= BROKEN_PIPES_MAX) {
            unusable = CommandFailure.ioError(
                    "the command of --exec wrote to a closed pipe for " + BROKEN_PIPES_MAX + " records in a row",
                    "keep reading its output, or use -n to take only some records");
            stop.countDown();
        }
        if (!RecordProcess.isShellFailure(exitCode)) {
            hasRun.set(true);
        } else if (!hasRun.get()) {
            unusable = CommandFailure.usage(
                    "the shell cannot run the command of --exec (exit code " + exitCode + ")",
                    "check that the program exists and is executable");
            stop.countDown();
        }
    }

    private void release(Delivery<byte[], byte[]> delivery, String reason) {
        note("released", delivery, reason);
        work.track(delivery, Decision.RELEASED, delivery.release(reason));
    }

    private void note(String decision, Delivery<byte[], byte[]> delivery, String reason) {
        console.note(decision + " " + QueueWork.name(delivery.record()) + " in delivery " + delivery.deliveryCount()
                + ": " + reason);
    }
}
