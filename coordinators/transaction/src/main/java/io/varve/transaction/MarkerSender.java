// SPDX-License-Identifier: Apache-2.0
package io.varve.transaction;

import io.varve.loop.Loop;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.Marker;
import io.varve.proto.internal.v1.MarkerResult;
import io.varve.proto.internal.v1.WriteMarkersRequest;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.record.CoordinatorPosition;
import io.varve.record.TransactionMarker;
import io.varve.transaction.machine.PartitionId;
import io.varve.transaction.machine.TransactionPort;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Delivers the markers of one loop's shards (T13). The markers of one turn go to each node in one request. A marker is retried until it is committed or
 * obsolete, or until its partition no longer exists. <i>Confined to the coordinator's loop.</i>
 */
final class MarkerSender {
    private static final long BACKOFF_MIN_MILLIS = 20;
    private static final long BACKOFF_MAX_MILLIS = 1000;
    private static final long LEADER_CHECK_MILLIS = 200;
    private static final int MARKERS_PER_REQUEST = 1000;

    /** A retry shares its request only with markers of the same partition, so that an unavailable partition delays no others. */
    private record Destination(int node, @Nullable PartitionId retried) {}

    /** One try to write one marker. */
    private static final class Attempt {
        final Delivery delivery;
        final PartitionId partition;
        final long backoffMillis; // 0 for the first attempt

        Attempt(Delivery delivery, PartitionId partition, long backoffMillis) {
            this.delivery = delivery;
            this.partition = partition;
            this.backoffMillis = backoffMillis;
        }
    }

    final class Delivery implements TransactionPort.Markers {
        final TransactionMarker marker;
        final CoordinatorPosition position;
        final Runnable onWritten;
        final Map<PartitionId, String> pending = new LinkedHashMap<>();
        boolean isCancelled;

        Delivery(TransactionMarker marker, CoordinatorPosition position, Runnable onWritten) {
            this.marker = marker;
            this.position = position;
            this.onWritten = onWritten;
        }

        @Override
        public Map<PartitionId, String> pending() {
            return pending;
        }

        @Override
        public void cancel() {
            isCancelled = true;
            pendingCount.addAndGet(-pending.size());
        }
    }

    private final Loop loop;
    private final MarkerPort port;
    private final AtomicInteger pendingCount = new AtomicInteger();
    private final Map<Attempt, MarkerPort.Leader> inFlight = new LinkedHashMap<>();
    private List<Attempt> due = new ArrayList<>();
    private boolean isCheckScheduled;

    MarkerSender(Loop loop, MarkerPort port) {
        this.loop = loop;
        this.port = port;
    }

    /** Returns the number of markers that are not committed yet. Any thread. */
    int pendingCount() {
        return pendingCount.get();
    }

    /** The markers count as pending, but wait for {@link #start}. */
    Delivery prepare(
            TransactionMarker marker, CoordinatorPosition position, List<PartitionId> partitions, Runnable onWritten) {
        Delivery delivery = new Delivery(marker, position, onWritten);
        for (PartitionId partition : partitions) {
            delivery.pending.put(partition, "");
        }
        pendingCount.addAndGet(partitions.size());
        return delivery;
    }

    /** The first attempts are sent at the end of this turn. */
    void start(Delivery delivery) {
        delivery.pending.keySet().forEach(partition -> due.add(new Attempt(delivery, partition, 0)));
    }

    void endOfTurn() {
        if (due.isEmpty()) {
            return;
        }
        List<Attempt> attempts = due;
        due = new ArrayList<>();
        Map<Destination, List<Attempt>> requests = new LinkedHashMap<>();
        for (Attempt attempt : attempts) {
            MarkerPort.Leader leader = port.leader(attempt.partition);
            if (leader == null || attempt.delivery.isCancelled) {
                finish(attempt);
            } else if (leader.node() == 0) {
                retry(attempt, leader, "the partition has no leader");
            } else {
                inFlight.put(attempt, leader);
                Destination to = new Destination(leader.node(), attempt.backoffMillis == 0 ? null : attempt.partition);
                requests.computeIfAbsent(to, absent -> new ArrayList<>()).add(attempt);
            }
        }
        requests.forEach((to, all) -> {
            for (int from = 0; from < all.size(); from += MARKERS_PER_REQUEST) {
                send(to.node(), all.subList(from, Math.min(all.size(), from + MARKERS_PER_REQUEST)));
            }
        });
        scheduleLeaderCheck();
    }

    private void send(int node, List<Attempt> attempts) {
        WriteMarkersRequest.Builder request = WriteMarkersRequest.newBuilder();
        for (Attempt attempt : attempts) {
            TransactionMarker marker = attempt.delivery.marker;
            request.addMarkers(Marker.newBuilder()
                    .setTopicId(Uuids.toBytes(attempt.partition.topicId()))
                    .setPartition(attempt.partition.partition())
                    .setLeaderEpoch(
                            Objects.requireNonNull(inFlight.get(attempt)).epoch()) // T12
                    .setProducerId(marker.producerId())
                    .setProducerEpoch(marker.producerEpoch())
                    .setCommit(marker.commit())
                    .setCoordinatorEpoch(marker.coordinatorEpoch())
                    .setCoordinatorOffset(attempt.delivery.position.offset()));
        }
        var unused = port.send(node, request.build())
                .whenComplete((response, failure) -> loop.post(() -> {
                    for (int i = 0; i < attempts.size(); i++) {
                        boolean isAnswered = failure == null && i < response.getResultsCount();
                        answered(
                                attempts.get(i),
                                isAnswered ? problem(response.getResults(i)) : "node " + node + " did not answer");
                    }
                }));
    }

    /** Returns why the marker must be sent again, or null. */
    private static @Nullable String problem(MarkerResult result) {
        Error error = result.getError();
        boolean isObsolete = error.getReason() == ErrorReason.ERROR_REASON_TRANSACTION_COORDINATOR_FENCED
                || error.getReason() == ErrorReason.ERROR_REASON_INVALID_PRODUCER_EPOCH;
        return !result.hasError() || isObsolete ? null : error.getMessage();
    }

    private void answered(Attempt attempt, @Nullable String problem) {
        MarkerPort.Leader tried = inFlight.remove(attempt);
        if (tried == null) {
            return; // T12: only the response to the latest attempt counts.
        }
        if (problem == null) {
            finish(attempt);
        } else {
            retry(attempt, tried, problem);
        }
    }

    private void finish(Attempt attempt) {
        Delivery delivery = attempt.delivery;
        if (!delivery.isCancelled) {
            delivery.pending.remove(attempt.partition);
            pendingCount.decrementAndGet();
            if (delivery.pending.isEmpty()) {
                delivery.onWritten.run();
            }
        }
    }

    private void retry(Attempt failed, MarkerPort.Leader tried, String problem) {
        if (!failed.delivery.isCancelled) {
            failed.delivery.pending.put(failed.partition, problem);
            long doubledMillis = tried.equals(port.leader(failed.partition)) ? 2 * failed.backoffMillis : 0;
            long backoffMillis = Math.min(BACKOFF_MAX_MILLIS, Math.max(BACKOFF_MIN_MILLIS, doubledMillis));
            Attempt next = new Attempt(failed.delivery, failed.partition, backoffMillis);
            inFlight.put(next, tried); // The leader check also ends a backoff.
            loop.schedule(TimeUnit.MILLISECONDS.toNanos(backoffMillis), () -> {
                if (inFlight.remove(next) != null) {
                    due.add(next);
                }
            });
        }
    }

    /** A frozen leader never answers, so an attempt is abandoned as soon as the partition has another one. */
    private void scheduleLeaderCheck() {
        if (isCheckScheduled || inFlight.isEmpty()) {
            return;
        }
        isCheckScheduled = true;
        loop.schedule(TimeUnit.MILLISECONDS.toNanos(LEADER_CHECK_MILLIS), () -> {
            isCheckScheduled = false;
            List<Attempt> stale = inFlight.entrySet().stream()
                    .filter(sent -> !sent.getValue().equals(port.leader(sent.getKey().partition)))
                    .map(Map.Entry::getKey)
                    .toList();
            stale.forEach(attempt -> answered(attempt, "the partition's leader has changed"));
            scheduleLeaderCheck();
        });
    }
}
