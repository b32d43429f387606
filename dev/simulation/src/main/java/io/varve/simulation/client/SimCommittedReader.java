// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.client;

import io.varve.simulation.check.TransactionEvents;
import io.varve.storage.LogId;

/** A committed reader that starts at random offsets, mostly near the LSO, and reads on with small fetches. <i>Confined to its machine.</i> */
public final class SimCommittedReader {
    private static final int[] READ_BYTES = {1, 200, 600, 20_000};
    private static final int[] OFFSETS_BACK = {3, 30, 300};
    private static final int FETCHES_MAX = 5;

    private final RoutedCalls calls;
    private final SharedTopics topics;
    private final TransactionEvents events;
    private final CommittedFetches fetches;

    public SimCommittedReader(RoutedCalls calls, SharedTopics topics, TransactionEvents events) {
        this.calls = calls;
        this.topics = topics;
        this.events = events;
        this.fetches = new CommittedFetches(calls, events);
    }

    public void start() {
        calls.within(topics.pauseMillis() / 2, this::seek);
    }

    private void seek() {
        LogId id = topics.any(calls);
        if (id == null) {
            start();
            return;
        }
        calls.call(id, epoch -> new TransactionRequest.LastStable(id), attempts -> attempts < 2, result -> {
            if (result.answer() instanceof ClientAnswer.LatestOffset stable) {
                events.stableSeen(id, stable.leaderEpoch(), stable.offset());
                long offset = Math.max(0, stable.offset() + 1 - calls.host.chance(pick(OFFSETS_BACK)));
                read(id, offset, 1 + calls.host.chance(FETCHES_MAX));
            } else {
                start();
            }
        });
    }

    private void read(LogId id, long offset, int left) {
        fetches.fetch(id, offset, pick(READ_BYTES), next -> {
            if (left > 1 && next > offset) {
                read(id, next, left - 1);
            } else {
                start();
            }
        });
    }

    private int pick(int[] values) {
        return values[calls.host.chance(values.length)];
    }
}
