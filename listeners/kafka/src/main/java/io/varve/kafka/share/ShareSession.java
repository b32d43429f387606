// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.share;

import io.varve.broker.error.BrokerException;
import io.varve.broker.queue.AcquiredRecords;
import io.varve.broker.queue.QueueOperations;
import io.varve.broker.queue.QueueSession;
import io.varve.broker.security.Caller;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.KafkaConnection;
import io.varve.kafka.wire.ShareRequestParser;
import io.varve.proto.v1.Error;
import io.varve.queue.core.QueueCore.Departure;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ShareRequestMetadata;

/**
 * One member's partitions and locks on this node. Its requests are numbered by an epoch, and name only the partitions that are added,
 * acknowledged or forgotten. <i>Confined to the connection's event loop</i>, except for the methods of the listener.
 */
final class ShareSession implements QueueSession.Listener {
    /** While a partition keeps failing, a fetch waits this long at most: the client must neither spin nor miss the recovery. */
    private static final int RETRY_MILLIS = 100;

    private final ShareSessions sessions;
    private final ShareSessions.Key key;
    private final KafkaConnection connection;
    private final String principal;
    private final QueueSession queue;
    private final Set<SharePartition> partitions = new LinkedHashSet<>();

    /** The partitions that the next fetch attaches, each with its latest result. */
    private final Map<SharePartition, PartitionResult> unattached = new LinkedHashMap<>();

    private int nextEpoch = 1;
    private long nextAttachNanos = System.nanoTime();
    private boolean isClosed;

    ShareSession(ShareSessions sessions, ShareSessions.Key key, Call call, QueueOperations queues) {
        this.sessions = sessions;
        this.key = key;
        this.connection = call.connection();
        this.principal = call.caller().principal();
        this.queue = queues.session(call.caller(), key.group(), this);
    }

    KafkaConnection connection() {
        return connection;
    }

    QueueSession queue() {
        return queue;
    }

    List<SharePartition> partitions() {
        return List.copyOf(partitions);
    }

    boolean isClosed() {
        return isClosed;
    }

    boolean belongsTo(Caller caller) {
        return principal.equals(caller.principal());
    }

    void restart(Caller caller) {
        queue.identify(caller);
        List.copyOf(partitions).forEach(this::forget);
        nextEpoch = 1;
    }

    /** Checks the request's epoch and advances to the next one. The final epoch is valid at any time. */
    void advance(Caller caller, int epoch) {
        if (epoch != nextEpoch && epoch != ShareRequestMetadata.FINAL_EPOCH) {
            throw Errors.INVALID_SHARE_SESSION_EPOCH.exception("the request has the share session epoch " + epoch
                    + ", but the next one is " + nextEpoch + "; open a new session with epoch 0");
        }
        queue.identify(caller);
        nextEpoch = ShareRequestMetadata.nextEpoch(nextEpoch);
    }

    void add(SharePartition partition) {
        if (!partitions.contains(partition)) {
            // Every fetch retries the partitions that it cannot read.
            if (partitions.size() >= ShareRequestParser.PARTITIONS_MAX) {
                close(Departure.RETURNED);
                throw Errors.INVALID_REQUEST.exception("the share session would have more than "
                        + ShareRequestParser.PARTITIONS_MAX
                        + " partitions, which is the limit; subscribe to fewer topics, or add nodes");
            }
            sessions.addPartition(this);
            partitions.add(partition);
            unattached.put(partition, PartitionResult.OK);
        }
    }

    /** Removes a partition from the session. The member keeps its locks, and may still acknowledge their records. */
    void forget(SharePartition partition) {
        if (partitions.remove(partition)) {
            sessions.removePartitions(1);
            unattached.remove(partition);
            queue.pause(partition.topicId(), partition.index());
        }
    }

    /** Acquires records of any partition. The future completes on the queue loop, and never fails. */
    CompletableFuture<List<AcquiredRecords>> fetch(int maxRecords, int maxBytes, int maxWaitMillis, boolean isExact) {
        int waitMillis = Math.max(0, maxWaitMillis);
        if (System.nanoTime() - nextAttachNanos >= 0 && attach()) {
            waitMillis = 0;
        } else if (!unattached.isEmpty() || partitions.isEmpty()) {
            waitMillis = Math.min(waitMillis, RETRY_MILLIS);
        }
        return queue.fetch(maxRecords, Math.max(1, maxBytes), Duration.ofMillis(waitMillis), !isExact, 0);
    }

    /** Returns whether a partition has an error that the client has not seen yet. */
    private boolean attach() {
        boolean hasNewError = false;
        for (var each = unattached.entrySet().iterator(); each.hasNext(); ) {
            Map.Entry<SharePartition, PartitionResult> entry = each.next();
            try {
                queue.attach(entry.getKey().topicId(), entry.getKey().index());
                each.remove();
            } catch (BrokerException refusal) {
                PartitionResult result = PartitionResult.ofFetch(refusal.error());
                hasNewError |= entry.setValue(result).error() != result.error();
            }
        }
        return hasNewError;
    }

    /** Returns the partitions from which the latest fetch could not read. */
    Map<SharePartition, PartitionResult> failures() {
        return unattached;
    }

    @Override
    public void onDetached(UUID topicId, int index, Error why) {
        SharePartition partition = new SharePartition(topicId, index);
        connection.network().enqueue(() -> {
            if (partitions.contains(partition)) {
                unattached.put(partition, PartitionResult.ofFetch(why));
                // Attaching may succeed and end again at once, which would end every fetch without a wait.
                nextAttachNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(RETRY_MILLIS);
            }
        });
    }

    @Override
    public void onStall(Error why, boolean othersWait) {
        connection.execute(() -> connection.network().refuse(why.getMessage()));
    }

    /** Ends the member's locks, after the acknowledgements that it has sent. Idempotent. */
    void close(Departure departure) {
        if (!isClosed) {
            isClosed = true;
            sessions.remove(key, this);
            sessions.removePartitions(partitions.size());
            partitions.clear();
            unattached.clear();
            queue.close(departure);
        }
    }
}
