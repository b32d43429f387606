// SPDX-License-Identifier: Apache-2.0
package io.varve.transaction.machine;

import io.varve.coordinator.core.CoordinatorException;
import io.varve.coordinator.core.TopicsView;
import io.varve.coordinator.core.UndoMap;
import io.varve.proto.v1.EndCause;
import io.varve.proto.v1.ListTransactionsRequest;
import io.varve.proto.v1.TransactionDescription;
import io.varve.proto.v1.TransactionPartition;
import io.varve.proto.v1.TransactionState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/** Describes and lists the committed state of a shard's ids. */
final class IdQueries {
    private static final Set<TransactionState> UNFINISHED = Set.of(
            TransactionState.TRANSACTION_STATE_ONGOING,
            TransactionState.TRANSACTION_STATE_PREPARE_COMMIT,
            TransactionState.TRANSACTION_STATE_PREPARE_ABORT);

    private final UndoMap<String, IdState> ids;
    private final MarkerDeliveries deliveries;

    /** The ids that are not idle. The console lists them periodically, and must not delay commits with a scan of all ids. */
    private final Map<String, IdState> unfinished = new HashMap<>();

    IdQueries(UndoMap<String, IdState> ids, MarkerDeliveries deliveries) {
        this.ids = ids;
        this.deliveries = deliveries;
    }

    /** Takes an id's state when it is committed or loaded. */
    void committed(String id, IdState state) {
        if (state.isIdle()) {
            unfinished.remove(id);
        } else {
            unfinished.put(id, state);
        }
    }

    TransactionDescription describe(String id, TopicsView topics) {
        IdState stored = ids.committed(id);
        if (stored == null) {
            throw new CoordinatorException(Refusals.notFound(id));
        }
        TransactionDescription.Builder description = summary(id, effective(id, stored));
        TransactionPort.Markers markers = stored.isPrepared() ? deliveries.markers(id, stored) : null;
        for (PartitionId partition : stored.current().partitions()) {
            String problem = markers == null ? "" : markers.pending().get(partition);
            TopicsView.Topic topic = topics.topic(partition.topicId());
            if (problem != null && topic != null) {
                description.addPartitions(TransactionPartition.newBuilder()
                        .setTopic(topic.name())
                        .setPartition(partition.partition())
                        .setMarkerProblem(problem));
            }
        }
        return description.build();
    }

    List<TransactionDescription> list(ListTransactionsRequest request, int limit) {
        Set<TransactionState> states = Set.copyOf(request.getStatesList());
        Set<Long> producerIds = Set.copyOf(request.getProducerIdsList());
        NavigableMap<String, IdState> page = new TreeMap<>();
        BiConsumer<String, IdState> visitor = (id, stored) -> {
            IdState state = effective(id, stored);
            if (id.compareTo(request.getPageToken()) > 0
                    && (states.isEmpty() || states.contains(state.state()))
                    && (producerIds.isEmpty()
                            || producerIds.contains(producer(state).id()))) {
                page.put(id, state);
                if (page.size() > limit) {
                    page.pollLastEntry();
                }
            }
        };
        if (!states.isEmpty() && UNFINISHED.containsAll(states)) {
            unfinished.forEach(visitor);
        } else {
            ids.forEachCommitted(visitor);
        }
        return page.entrySet().stream()
                .map(one -> summary(one.getKey(), one.getValue()).build())
                .toList();
    }

    /** A transaction is complete when its markers are committed, although its Complete record is written later. */
    private IdState effective(String id, IdState stored) {
        return stored.isPrepared() && deliveries.areWritten(id, stored) ? stored.completed() : stored;
    }

    /** A decision in the last epoch changes the producer id, but the partitions know the old one until its markers are written. */
    private static ProducerIdAndEpoch producer(IdState state) {
        Decision decision = state.decision();
        return state.isPrepared()
                        && decision != null
                        && decision.writer().id() != state.producer().id()
                ? decision.writer()
                : state.producer();
    }

    private static TransactionDescription.Builder summary(String id, IdState state) {
        Decision decision = state.decision();
        return TransactionDescription.newBuilder()
                .setTransactionalId(id)
                .setState(state.state())
                .setProducerId(producer(state).id())
                .setProducerEpoch(producer(state).epoch())
                .setTimeoutMs(state.timeoutMillis())
                .setStartTimeMs(state.current().startMillis())
                .setLastUpdateTimeMs(state.updatedMillis())
                .setEndCause(decision == null ? EndCause.END_CAUSE_UNSPECIFIED : decision.cause());
    }
}
