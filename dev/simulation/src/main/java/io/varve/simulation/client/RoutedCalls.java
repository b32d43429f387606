// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.client;

import io.varve.coordinator.CoordinatorTopic;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.storage.LogId;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends a client's requests to partition leaders, and repeats them after retriable errors. Like a real client, it keeps its metadata until a request
 * fails, so it talks to deposed leaders. Some calls also go back to the previous leader, as if a lagging node had supplied the metadata.
 * <i>Confined to the client's machine.</i>
 */
public final class RoutedCalls {
    static final long MILLI = 1_000_000L;
    private static final long TIMEOUT_NANOS = 1_500 * MILLI;
    private static final int ONE_IN_STALE = 8;
    private static final int BACKOFF_MIN_MILLIS = 10;
    private static final int BACKOFF_MAX_MILLIS = 500;

    /**
     * The end of a call.
     *
     * @param answer the answer to the last attempt; null if there was none
     * @param isInDoubt whether an attempt had no answer, or one with the outcome INDETERMINATE
     */
    record Result(@Nullable ClientAnswer answer, boolean isInDoubt) {
        /** Returns the answer's value, or null if the call failed. */
        <T> @Nullable T value(Class<T> type) {
            return answer instanceof ClientAnswer.Value value ? type.cast(value.value()) : null;
        }

        /** Returns the reason of the refusal, or an empty string. */
        String reason() {
            return answer instanceof ClientAnswer.Refused refused
                    ? refused.error().reason()
                    : "";
        }

        /** Whether the last answer is a refusal with the outcome NOT_APPLIED. */
        boolean isNotApplied() {
            return answer instanceof ClientAnswer.Refused refused
                    && refused.error().outcome() == io.varve.client.Outcome.NOT_APPLIED;
        }
    }

    /** Decides about a call's retries. */
    interface Retries {
        /** Whether another attempt may follow this many. */
        boolean allow(int attempts);

        /** An attempt has no answer, so it may still arrive. */
        default void unanswered() {}
    }

    final ClientHost host;
    private final OperatorView view;
    private final NodeCalls calls;
    private final Map<LogId, PartitionImage> lastLeaders = new HashMap<>();
    private final Map<LogId, PartitionImage> previousLeaders = new HashMap<>();
    private MetadataImage image = MetadataImage.EMPTY;

    public RoutedCalls(ClientHost host, OperatorView view) {
        this.host = host;
        this.view = view;
        this.calls = new NodeCalls(host);
    }

    /** Returns the partition, or null if the client's metadata lacks it even after a refresh. */
    @Nullable
    LogId find(String topic, int partition) {
        if (image.topic(topic).flatMap(found -> found.partition(partition)).isEmpty()) {
            image = view.committed();
        }
        return image.topic(topic)
                .filter(found -> found.partition(partition).isPresent())
                .map(found -> new LogId(found.id(), partition))
                .orElse(null);
    }

    /** Runs the action after a random time below this bound. */
    void within(int millis, Runnable action) {
        host.after(MILLI * host.chance(millis), action);
    }

    /** Calls the leader of a partition. The request is built from the leader epoch, for each attempt. */
    void call(LogId partition, IntFunction<ClientRequest> request, Retries retries, Consumer<Result> done) {
        new Call(() -> partition, request, retries, done).attempt();
    }

    /** Returns a random replica of the partition, in sync or not; 0 if the client knows none. */
    int anyReplica(LogId id) {
        return image.partition(id.topicId(), id.partition())
                .map(found -> found.replicas().get(host.chance(found.replicas().size())))
                .orElse(0);
    }

    /** Calls a node, without retries. */
    void callOnce(int node, ClientRequest request, NodeCalls.Done done) {
        calls.call(node, request, TIMEOUT_NANOS, done);
    }

    /** Calls the coordinator of a key. */
    void call(CoordinatorTopic topic, String key, ClientRequest request, Retries retries, Consumer<Result> done) {
        new Call(() -> find(topic.name(), topic.shardOf(key)), epoch -> request, retries, done).attempt();
    }

    private final class Call {
        private final Supplier<@Nullable LogId> partition;
        private final IntFunction<ClientRequest> request;
        private final Retries retries;
        private final Consumer<Result> done;
        private int attempts;
        private boolean isInDoubt;

        Call(
                Supplier<@Nullable LogId> partition,
                IntFunction<ClientRequest> request,
                Retries retries,
                Consumer<Result> done) {
            this.partition = partition;
            this.request = request;
            this.retries = retries;
            this.done = done;
        }

        void attempt() {
            attempts++;
            LogId id = partition.get();
            PartitionImage found = id == null
                    ? null
                    : image.partition(id.topicId(), id.partition()).orElse(null);
            if (id == null || found == null || !found.hasLeader()) {
                retry(null);
            } else {
                PartitionImage target = target(id, found);
                calls.call(target.leader(), request.apply(target.leaderEpoch()), TIMEOUT_NANOS, this::answered);
            }
        }

        private PartitionImage target(LogId id, PartitionImage current) {
            PartitionImage last = lastLeaders.put(id, current);
            if (last != null && last.leader() != current.leader()) {
                previousLeaders.put(id, last);
            }
            PartitionImage previous = previousLeaders.get(id);
            return attempts == 1 && previous != null && host.chance(ONE_IN_STALE) == 0 ? previous : current;
        }

        private void answered(@Nullable ClientAnswer answer) {
            if (answer == null) {
                isInDoubt = true;
                retries.unanswered();
            } else if (answer instanceof ClientAnswer.Refused refused) {
                isInDoubt |= refused.error().outcome() != io.varve.client.Outcome.NOT_APPLIED;
            }
            if (answer == null
                    || (answer instanceof ClientAnswer.Refused refused
                            && refused.error().retriable())) {
                retry(answer);
            } else {
                done.accept(new Result(answer, isInDoubt));
            }
        }

        private void retry(@Nullable ClientAnswer last) {
            within(Math.min(BACKOFF_MAX_MILLIS, BACKOFF_MIN_MILLIS * attempts * attempts), () -> {
                image = view.committed();
                if (retries.allow(attempts)) {
                    attempt();
                } else {
                    done.accept(new Result(last, isInDoubt));
                }
            });
        }
    }
}
