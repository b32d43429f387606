// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.group;

import io.varve.broker.data.PartitionQueries;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.GroupOffset;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.OffsetResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/** Computes the lag of groups in records and in time, by asking the leaders of their partitions. <i>Thread-safe.</i> */
record GroupLags(PartitionQueries offsets, LongSupplier clockMillis) {

    /** A lag up to this size may consist of transaction markers, so its next record is always looked up. */
    private static final int MARKER_LAG_MAX = 4;

    /** Returns the same groups with the lag of each committed offset. */
    CompletableFuture<List<GroupDescription>> fill(List<GroupDescription> groups, Duration timeout) {
        return fill(groups, timeout, true);
    }

    /** @param inTime whether to find the lag in time too, which reads a record of each partition that has a lag */
    CompletableFuture<List<GroupDescription>> fill(List<GroupDescription> groups, Duration timeout, boolean inTime) {
        List<GroupOffset> all = groups.stream()
                .flatMap(group -> group.getOffsetsList().stream())
                .toList();
        List<OffsetQuery> ends = all.stream()
                .flatMap(at -> Stream.of(
                        query(at).setBeginning(true).build(),
                        query(at).setEnd(true).build()))
                .toList();
        return offsets.find(ends, timeout)
                .thenCompose(found -> {
                    List<GroupOffset> counted = new ArrayList<>();
                    for (int i = 0; i < all.size(); i++) {
                        counted.add(counted(all.get(i), found.get(2 * i), found.get(2 * i + 1)));
                    }
                    return timed(counted, found, timeout, inTime ? Long.MAX_VALUE : MARKER_LAG_MAX);
                })
                .thenApply(timed -> {
                    Iterator<GroupOffset> next = timed.iterator();
                    return groups.stream()
                            .map(group -> {
                                GroupDescription.Builder filled =
                                        group.toBuilder().clearOffsets();
                                group.getOffsetsList().forEach(offset -> filled.addOffsets(next.next()));
                                return filled.build();
                            })
                            .toList();
                });
    }

    private static OffsetQuery.Builder query(GroupOffset at) {
        return OffsetQuery.newBuilder().setTopic(at.getTopic()).setPartition(at.getPartition());
    }

    private static GroupOffset counted(GroupOffset at, OffsetResult beginning, OffsetResult end) {
        // O9: while the object store is down, the lag is counted as if nothing had been deleted.
        boolean isStoreDown = beginning.getError().getReason() == ErrorReason.ERROR_REASON_KAFKA_STORAGE_ERROR;
        if ((beginning.hasError() && !isStoreDown) || end.hasError()) {
            return at.toBuilder()
                    .setError(end.hasError() ? end.getError() : beginning.getError())
                    .build();
        }
        // Records that retention has deleted do not count.
        long next = Math.max(at.getCommitted(), beginning.getOffset());
        long lag = Math.max(0, end.getOffset() - next);
        return at.toBuilder()
                .setStartOffset(beginning.getOffset())
                .setEndOffset(end.getOffset())
                .setLag(lag)
                .setLagMs(lag == 0 ? 0 : -1)
                .build();
    }

    /** Looks up the next record where the lag is at most {@code lagMax}. Markers and removed records before it do not count. */
    private CompletableFuture<List<GroupOffset>> timed(
            List<GroupOffset> counted, List<OffsetResult> ends, Duration timeout, long lagMax) {
        List<Integer> behind = new ArrayList<>();
        List<OffsetQuery> next = new ArrayList<>();
        for (int i = 0; i < counted.size(); i++) {
            GroupOffset at = counted.get(i);
            if (at.getLag() > 0 && at.getLag() <= lagMax) {
                behind.add(i);
                next.add(query(at)
                        .setOffset(Math.max(at.getCommitted(), ends.get(2 * i).getOffset()))
                        .build());
            }
        }
        if (behind.isEmpty()) {
            return CompletableFuture.completedFuture(counted);
        }
        return offsets.find(next, timeout).thenApply(records -> {
            List<GroupOffset> timed = new ArrayList<>(counted);
            for (int k = 0; k < behind.size(); k++) {
                OffsetResult record = records.get(k);
                if (!record.hasError()) {
                    timed.set(behind.get(k), from(record, counted.get(behind.get(k))));
                }
            }
            return timed;
        });
    }

    private GroupOffset from(OffsetResult next, GroupOffset at) {
        long lag = Math.max(0, at.getEndOffset() - next.getOffset());
        long waited = next.getTimestampMs() < 0 ? -1 : Math.max(0, clockMillis.getAsLong() - next.getTimestampMs());
        return at.toBuilder()
                .setLag(lag)
                .setLagMs(lag == 0 ? 0 : waited)
                .setLagBytes(next.getBacklogBytes())
                .setArrivalDelayMs(next.getArrivalDelayMs())
                .build();
    }
}
