// SPDX-License-Identifier: Apache-2.0

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/** Checks the journals and the dead letters of dev/queue-run. */
final class Verdict {
    private static final long NEVER = Long.MAX_VALUE;

    private final int jobs;
    private final long[] firstDelivered;
    private final long[] latestAcquired; // a lower bound
    private final long[] firstFinished;
    private final long[] firstConfirmed;
    private final int[] deadLetters;
    private long deliveries;

    Verdict(int jobs) {
        this.jobs = jobs;
        firstDelivered = filled(NEVER);
        latestAcquired = filled(Long.MIN_VALUE);
        firstFinished = filled(NEVER);
        firstConfirmed = filled(NEVER);
        deadLetters = new int[jobs];
    }

    private long[] filled(long value) {
        long[] values = new long[jobs];
        Arrays.fill(values, value);
        return values;
    }

    void add(Journal.Event event) {
        int job = event.job();
        switch (event.type()) {
            case DELIVERED -> {
                deliveries++;
                firstDelivered[job] = Math.min(firstDelivered[job], event.nanos());
                latestAcquired[job] = Math.max(latestAcquired[job], event.sinceNanos());
            }
            case FINISHED -> firstFinished[job] = Math.min(firstFinished[job], event.nanos());
            case CONFIRMED -> firstConfirmed[job] = Math.min(firstConfirmed[job], event.nanos());
        }
    }

    void addDeadLetter(int job) {
        deadLetters[job]++;
    }

    /** Returns the figures of the run, or throws what is wrong. */
    String judge(boolean isOrdered) {
        List<String> faults = new ArrayList<>();
        find(faults, "neither accepted nor dead-lettered", job -> firstFinished[job] == NEVER && deadLetters[job] == 0);
        find(faults, "delivered after a confirmed acknowledgement", job -> latestAcquired[job] > firstConfirmed[job]);
        find(faults, "dead-lettered more than once", job -> deadLetters[job] > 1);
        find(faults, "delivered before the previous job of their key was done", job -> isOrdered && isEarly(job));
        if (!faults.isEmpty()) {
            throw new IllegalStateException(String.join("; ", faults));
        }
        return String.format(
                "%,d jobs, %,d deliveries, %,d confirmed, %,d dead letters",
                jobs, deliveries, count(job -> firstConfirmed[job] != NEVER), count(job -> deadLetters[job] > 0));
    }

    /** A job can die without any journal having its delivery, because its workers were lost first. */
    private boolean isEarly(int job) {
        int previous = job - Job.KEYS;
        if (previous < 0 || firstDelivered[job] == NEVER) {
            return false;
        }
        return deadLetters[previous] > 0
                ? latestAcquired[previous] > firstDelivered[job]
                : firstFinished[previous] > firstDelivered[job];
    }

    private long count(IntPredicate test) {
        return IntStream.range(0, jobs).filter(test).count();
    }

    private void find(List<String> faults, String what, IntPredicate test) {
        int[] some = IntStream.range(0, jobs).filter(test).limit(5).toArray();
        if (some.length > 0) {
            faults.add(count(test) + " jobs were " + what + ", such as " + Arrays.toString(some));
        }
    }
}
