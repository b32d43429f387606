// SPDX-License-Identifier: Apache-2.0
package io.varve.it.soak;

import io.varve.it.process.Pauses;
import java.io.PrintStream;
import java.time.Duration;
import java.time.LocalTime;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/**
 * Repeats the steps of the clients, each on its own thread, and collects their violations. A step that throws an
 * exception is logged and counted, because a restart may fail a request. A step that throws an {@link Error}, or that
 * does not succeed for {@link Ledger#DEADLINE}, fails the run. <i>Thread-safe.</i>
 */
final class Workloads {
    private static final int MAX_VIOLATIONS = 20;

    interface Step {
        void run(long round, Random random) throws Exception;
    }

    private static final class Task {
        final String name;
        final boolean writes;
        final AtomicLong rounds = new AtomicLong();
        final AtomicLong errors = new AtomicLong();
        volatile long succeededNanos = System.nanoTime();
        volatile boolean ended;

        Task(String name, boolean writes) {
            this.name = name;
            this.writes = writes;
        }
    }

    private final long seed;
    private final PrintStream errorLog;
    private final List<Task> tasks = new CopyOnWriteArrayList<>();
    private final List<Ledger> ledgers = new CopyOnWriteArrayList<>();
    private final List<String> violations = new CopyOnWriteArrayList<>();
    private volatile boolean writing = true;

    Workloads(long seed, PrintStream errorLog) {
        this.seed = seed;
        this.errorLog = errorLog;
    }

    Ledger ledger(String name, Ledger.Guarantee guarantee, int valueBytes) {
        Ledger ledger = new Ledger(name, guarantee, valueBytes, System::nanoTime, this::violation);
        ledgers.add(ledger);
        return ledger;
    }

    List<Ledger> ledgers() {
        return ledgers;
    }

    /** Runs a step once per period until {@link #stopWriting}. A slow step lowers the rate and builds no backlog. */
    void every(Duration period, String name, Step step) {
        start(new Task(name, true), period, step);
    }

    /** Repeats a step, which is the lifetime of one reader, until the process ends. */
    void reader(String name, Step step) {
        start(new Task(name, false), Duration.ofSeconds(1), step);
    }

    /** Returns how many records of a stream with this rate are due in one round. */
    static long due(double perSecond, Duration period, long round) {
        double perRound = perSecond * period.toMillis() / 1_000;
        return (long) ((round + 1) * perRound) - (long) (round * perRound);
    }

    /** Returns the time, on the clock of {@link System#nanoTime}, at which a reader that starts now leaves. */
    static long endOfLife(Random random) {
        return System.nanoTime() + Duration.ofSeconds(30 + random.nextInt(60)).toNanos();
    }

    private void start(Task task, Duration period, Step step) {
        tasks.add(task);
        Thread thread = new Thread(() -> repeat(task, period, step), task.name);
        thread.setUncaughtExceptionHandler((ended, failure) -> {
            log(task.name, failure);
            violation(task.name + ": " + failure);
        });
        thread.start();
    }

    private void repeat(Task task, Duration period, Step step) {
        Random random = new Random(seed ^ task.name.hashCode());
        for (long round = 0; writing || !task.writes; round++) {
            long began = System.nanoTime();
            try {
                step.run(round, random);
                task.rounds.incrementAndGet();
                task.succeededNanos = System.nanoTime();
            } catch (Exception e) {
                task.errors.incrementAndGet();
                log(task.name, e);
            }
            Pauses.of(period.minusNanos(System.nanoTime() - began));
        }
        task.ended = true;
    }

    void log(String name, Throwable failure) {
        synchronized (errorLog) {
            errorLog.print(LocalTime.now() + " " + name + ": ");
            failure.printStackTrace(errorLog);
        }
    }

    void violation(String what) {
        if (violations.size() < MAX_VIOLATIONS) {
            violations.add(what);
        }
    }

    List<String> violations() {
        return violations;
    }

    void stopWriting() {
        writing = false;
    }

    boolean isWriting() {
        return tasks.stream().anyMatch(task -> task.writes && !task.ended);
    }

    /** Reports stalled steps and lost records, and returns the number of acknowledged records that are undelivered. */
    long audit() {
        for (Task task : tasks) {
            if (!task.ended && System.nanoTime() - task.succeededNanos > Ledger.DEADLINE.toNanos()) {
                violation(task.name + " has not succeeded for " + Ledger.DEADLINE.toMinutes() + " minutes");
            }
        }
        return ledgers.stream().mapToLong(Ledger::audit).sum();
    }

    long errors() {
        return tasks.stream().mapToLong(task -> task.errors.get()).sum();
    }

    String summary() {
        return ledgers.stream()
                        .map(ledger -> "%s %d".formatted(ledger.name(), ledger.acknowledgedCount()))
                        .collect(Collectors.joining(", ", "acknowledged records: ", "\n"))
                + tasks.stream()
                        .map(task -> "%s %s/%s".formatted(task.name, task.rounds, task.errors))
                        .collect(Collectors.joining(", ", "rounds that succeeded/failed: ", ""));
    }
}
