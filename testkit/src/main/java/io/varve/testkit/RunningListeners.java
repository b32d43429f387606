// SPDX-License-Identifier: Apache-2.0
package io.varve.testkit;

import io.varve.client.Admin;
import io.varve.client.AdminQueues;
import io.varve.client.GroupListing;
import io.varve.client.GroupState;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;

/** Finds the listeners and queue workers of an application that outlives a test. <i>Stateless.</i> */
final class RunningListeners {
    /** A new subscription joins its group within this time, and a worker finds a restarted node. */
    private static final Duration JOIN_TIME = Duration.ofSeconds(5);

    private static final Duration PAUSE = Duration.ofMillis(50);

    /** The client gives each open subscription a thread with such a name. */
    private static final Pattern THREAD =
            Pattern.compile("varve-.*-(listener-\\d+|transformer-\\d+|queue-\\d+-handler)");

    private RunningListeners() {}

    /**
     * Returns whether this JVM has a subscription, and the cluster has a member or a worker. Neither suffices: the
     * subscription may use other nodes, and a member of a killed process is listed until its session expires.
     */
    static boolean exist(Admin admin) {
        long start = System.nanoTime();
        while (hasSubscriptionThread() && System.nanoTime() - start < JOIN_TIME.toNanos()) {
            if (admin.groups().list().join().found().stream().anyMatch(RunningListeners::isInUse)
                    || haveWorkers(admin.queues())) {
                return true;
            }
            LockSupport.parkNanos(PAUSE.toNanos());
        }
        return false;
    }

    private static boolean hasSubscriptionThread() {
        return Thread.getAllStackTraces().keySet().stream()
                .anyMatch(thread -> THREAD.matcher(thread.getName()).matches());
    }

    /** A member of a classic group learns of its removal only later, so its group can be deleted. Others rejoin at once. */
    static boolean isInUse(GroupListing group) {
        return !group.type().equals("classic") && group.state() != GroupState.EMPTY && group.state() != GroupState.DEAD;
    }

    private static boolean haveWorkers(AdminQueues admin) {
        return admin.list().join().found().stream()
                .map(queue -> admin.describe(List.of(queue.name())).join().get(0))
                .flatMap(queue -> queue.partitions().stream())
                .anyMatch(partition -> partition.workers() > 0);
    }
}
