// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.audit;

/** The jobs of dev/campaigns/queue-run. A job is a number, which determines its key and how it behaves. */
final class Job {
    static final String TOPIC = "jobs";
    static final String QUEUE = "workers";
    static final int KEYS = 10_000;
    static final int LOCK_MILLIS = 5_000;
    static final int DELIVERY_LIMIT = 5;

    enum Result {
        ACCEPT,
        RELEASE,
        REJECT,
        HANG,
        CRASH
    }

    private Job() {}

    static String key(int job) {
        return "key-" + job % KEYS;
    }

    /** The divisors are primes, so that the faults spread over the keys. */
    static Result result(int job, int deliveryCount) {
        if (job % 249_989 == 20_000) {
            return Result.CRASH;
        } else if (job % 19_997 == 3) {
            return Result.RELEASE;
        } else if (job % 997 == 2) {
            return Result.REJECT;
        } else if (deliveryCount == 1 && job % 9_973 == 4) {
            return Result.HANG;
        }
        return deliveryCount == 1 && job % 101 == 1 ? Result.RELEASE : Result.ACCEPT;
    }
}
