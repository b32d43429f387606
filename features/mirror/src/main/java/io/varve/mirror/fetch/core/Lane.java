// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.fetch.core;

import io.varve.mirror.api.Answer;
import io.varve.mirror.api.Fetch;
import io.varve.mirror.api.Fetched;
import io.varve.mirror.api.SourceFailure;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** One connection to a broker of the source, with one fetch in flight, and the partitions that use it (X24). <i>Confined to the link's thread.</i> */
final class Lane {
    private static final int MIN_WAIT_MILLIS = 5;

    /** In the order of the next fetch. A partition that has received records moves to the end, so that none starves. */
    final Set<PartitionCopy> members = new LinkedHashSet<>();

    private final FetchCore core;
    private final int broker;
    private final int index;

    // The fetch in flight. It is complete when its last partition has been appended.
    private final List<PartitionCopy.Attempt> asked = new ArrayList<>();
    private long sentWallMillis;
    private @Nullable Fetched response;
    private int processed;
    private boolean hasBytes;
    private boolean lastWasSingle;

    Lane(FetchCore core, int broker, int index) {
        this.core = core;
        this.broker = broker;
        this.index = index;
    }

    boolean isUnused() {
        return members.isEmpty() && asked.isEmpty();
    }

    /** Sends the next fetch, unless one is in flight or no partition can take more. */
    void fetch() {
        if (!asked.isEmpty() || members.isEmpty() || !core.mayFetch()) {
            return;
        }
        long now = core.port.nowMillis();
        long waitMillis = core.settings.maxWaitMillis();
        List<PartitionCopy> shared = new ArrayList<>();
        PartitionCopy single = null;
        for (PartitionCopy member : List.copyOf(members)) {
            if (member.restartIfSilent(now)) {
                continue;
            }
            if (!member.canFetch(now)) {
                // The source must not hold the fetch while this partition becomes ready. The longer it has waited, the
                // less likely that is.
                waitMillis = Math.min(waitMillis, Math.max(MIN_WAIT_MILLIS, now - member.respondedMillis()));
            } else if (!member.isFetchedSingly()) {
                shared.add(member);
            } else if (single == null) {
                single = member;
            }
        }
        if (single != null && (shared.isEmpty() || !lastWasSingle)) { // X25
            lastWasSingle = true;
            moveToEnd(single);
            send(List.of(single), MIN_WAIT_MILLIS);
        } else if (!shared.isEmpty()) {
            lastWasSingle = false;
            send(shared, single == null ? (int) waitMillis : MIN_WAIT_MILLIS);
        }
    }

    private void send(List<PartitionCopy> partitions, int waitMillis) {
        int maxBytes = core.fetchBytes();
        int partitionBytes = Math.min(maxBytes, core.settings.partitionBytes());
        List<Fetch.Position> positions = new ArrayList<>(partitions.size());
        for (PartitionCopy partition : partitions) {
            asked.add(partition.attempt());
            positions.add(new Fetch.Position(partition.source(), partition.fetchOffset(), partitionBytes));
        }
        sentWallMillis = core.port.wallMillis();
        boolean wantsArrivals =
                partitions.stream().anyMatch(partition -> partition.run().isComparing());
        core.port.fetch(
                new Fetch(broker, index, positions, maxBytes, waitMillis, false, wantsArrivals), this::onAnswer);
    }

    private void onAnswer(Answer<Fetched> answer) {
        if (answer.isOk()) {
            response = answer.value();
            processed = 0;
            hasBytes = response.partitions().stream().anyMatch(Lane::hasBytes);
            process();
            return;
        }
        SourceFailure failure = answer.failure();
        core.sourceErrors++;
        if (failure.reason() == SourceFailure.Reason.OVERSIZED) {
            asked.forEach(attempt -> attempt.run(partition -> partition.onOversized(failure, asked.size() == 1)));
        }
        asked.clear();
        List.copyOf(members).forEach(member -> member.restart(failure)); // X11: the connection is gone for all of them.
    }

    /** Hands the waiting response to its partitions, as far as the produce share admits them (X25). */
    void process() {
        Fetched fetched = response;
        if (fetched == null) {
            return;
        }
        for (; processed < asked.size(); processed++) {
            PartitionCopy.Attempt attempt = asked.get(processed);
            Answer<Fetched.Partition> answer = fetched.partitions().get(processed);
            if (!attempt.isCurrent()) {
                continue;
            }
            if (hasBytes(answer)) {
                if (!core.port.hasRoom()) {
                    return;
                }
                if (FetchedBatches.hasWholeBatch(answer.value().records())) {
                    moveToEnd(attempt.partition());
                }
            }
            // Only the size limit excuses a response without records, and that does not apply to the first partition.
            boolean hadRoom = processed == 0 || !hasBytes;
            attempt.partition().onFetched(answer, fetched.connection(), sentWallMillis, hadRoom);
        }
        release();
        fetch();
    }

    /** Returns the waiting response to the pool. */
    void release() {
        if (response != null) {
            response.release();
            response = null;
            asked.clear();
        }
    }

    void moveToEnd(PartitionCopy member) {
        members.remove(member);
        members.add(member);
    }

    private static boolean hasBytes(Answer<Fetched.Partition> answer) {
        return answer.isOk() && answer.value().records().hasRemaining();
    }
}
