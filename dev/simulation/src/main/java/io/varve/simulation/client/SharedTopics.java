// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.client;

import io.varve.storage.LogId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The topics that the transactional clients or the workers of a run share with all others, and the phase of that run. */
public final class SharedTopics {
    private static final int BUSY_PAUSE_MILLIS = 600;
    private static final int CALM_PAUSE_MILLIS = 4_000;

    private final List<String> names;
    private final int partitions;
    private boolean isCalm;
    private boolean staysBusy;
    private boolean isStopped;

    /** @param partitions how many partitions of each topic are used; few, so that transactions interleave */
    public SharedTopics(List<String> names, int partitions) {
        this.names = List.copyOf(names);
        this.partitions = partitions;
    }

    /** The faults have ended. Clients slow down and stop misbehaving. */
    public void calm() {
        isCalm = true;
    }

    /** Clients begin no more writes. */
    public void stop() {
        isStopped = true;
    }

    boolean isCalm() {
        return isCalm;
    }

    public boolean isStopped() {
        return isStopped;
    }

    /** Returns the longest pause between two actions of a client. */
    int pauseMillis() {
        return isCalm && !staysBusy ? CALM_PAUSE_MILLIS : BUSY_PAUSE_MILLIS;
    }

    /** Whether calm clients keep their short pauses. */
    public void stayBusy(boolean busy) {
        staysBusy = busy;
    }

    String first() {
        return names.get(0);
    }

    /** Returns a random partition, or null if the chosen one does not exist now. */
    @Nullable
    LogId any(RoutedCalls calls) {
        return calls.find(names.get(calls.host.chance(names.size())), calls.host.chance(partitions));
    }
}
