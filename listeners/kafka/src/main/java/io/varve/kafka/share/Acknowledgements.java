// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.share;

import io.varve.broker.queue.QueueSession;
import io.varve.kafka.wire.Codes;
import io.varve.proto.v1.Error;
import io.varve.queue.core.Ack;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.protocol.Errors;

/** The acknowledgements of one request. Those of a partition are valid and applied together, or not at all. <i>Confined to one thread.</i> */
final class Acknowledgements {
    /** A request can have a type in each of its bytes, and every change of type becomes an object. */
    static final int RUNS_MAX = 100_000;

    /** The actions by Kafka's type. Type 0 is a gap: the client found no record at the offset, so there is nothing to retry or to copy. */
    private static final List<Ack.Action> ACTIONS =
            List.of(Ack.Action.ACCEPT, Ack.Action.ACCEPT, Ack.Action.RELEASE, Ack.Action.REJECT, Ack.Action.RENEW);

    /** Consecutive offsets, with one type for all or one for each. */
    record Batch(long firstOffset, long lastOffset, List<Byte> types) {}

    private final Map<SharePartition, List<Batch>> batches = new LinkedHashMap<>();
    private final boolean mayRenew;
    private int runs;

    Acknowledgements(boolean mayRenew) {
        this.mayRenew = mayRenew;
    }

    static Acknowledgements of(ShareFetchRequestData request) {
        Acknowledgements all = new Acknowledgements(request.isRenewAck());
        for (var topic : request.topics()) {
            for (var partition : topic.partitions()) {
                for (var batch : partition.acknowledgementBatches()) {
                    all.of(SharePartition.of(topic.topicId(), partition.partitionIndex()))
                            .add(new Batch(batch.firstOffset(), batch.lastOffset(), batch.acknowledgeTypes()));
                }
            }
        }
        return all;
    }

    /** Every partition of this request gets a result, even one without batches. */
    static Acknowledgements of(ShareAcknowledgeRequestData request) {
        Acknowledgements all = new Acknowledgements(request.isRenewAck());
        for (var topic : request.topics()) {
            for (var partition : topic.partitions()) {
                List<Batch> named = all.of(SharePartition.of(topic.topicId(), partition.partitionIndex()));
                for (var batch : partition.acknowledgementBatches()) {
                    named.add(new Batch(batch.firstOffset(), batch.lastOffset(), batch.acknowledgeTypes()));
                }
            }
        }
        return all;
    }

    private List<Batch> of(SharePartition partition) {
        return batches.computeIfAbsent(partition, unused -> new ArrayList<>(1));
    }

    boolean isEmpty() {
        return batches.isEmpty();
    }

    /** Completes on any thread when every partition has its result (Q5), and never fails. */
    CompletableFuture<Map<SharePartition, PartitionResult>> apply(QueueSession queue) {
        Map<SharePartition, CompletableFuture<PartitionResult>> pending = new LinkedHashMap<>();
        batches.forEach((partition, named) -> pending.put(partition, apply(queue, partition, named)));
        return CompletableFuture.allOf(pending.values().toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> {
                    Map<SharePartition, PartitionResult> results = new LinkedHashMap<>();
                    pending.forEach((partition, result) -> results.put(partition, result.join()));
                    return results;
                });
    }

    private CompletableFuture<PartitionResult> apply(QueueSession queue, SharePartition partition, List<Batch> named) {
        List<Ack> acks;
        try {
            acks = decode(named);
        } catch (InvalidRequestException e) {
            return CompletableFuture.completedFuture(new PartitionResult(Errors.INVALID_REQUEST, Codes.describe(e)));
        }
        // Q3: urgent, because the client sends nothing else to this node until it has the response.
        return acks.isEmpty()
                ? CompletableFuture.completedFuture(PartitionResult.OK)
                : queue.acknowledge(partition.topicId(), partition.index(), acks, true, true)
                        .thenApply(Acknowledgements::result);
    }

    private static PartitionResult result(Map<Integer, Error> errors) {
        return errors.isEmpty()
                ? PartitionResult.OK
                : PartitionResult.ofAcknowledgement(Collections.min(errors.entrySet(), Map.Entry.comparingByKey())
                        .getValue());
    }

    /**
     * Returns one acknowledgement for each run of offsets with the same action.
     *
     * @throws InvalidRequestException if a batch is malformed
     */
    List<Ack> decode(List<Batch> named) {
        List<Ack> acks = new ArrayList<>(named.size());
        long previousOffset = -1;
        for (Batch batch : named) {
            check(batch, previousOffset);
            List<Byte> types = batch.types();
            long first = batch.firstOffset();
            Ack.Action action = action(types.get(0));
            for (int i = 1; i < types.size(); i++) {
                Ack.Action next = action(types.get(i));
                if (next != action) {
                    add(acks, first, batch.firstOffset() + i - 1, action);
                    first = batch.firstOffset() + i;
                    action = next;
                }
            }
            add(acks, first, batch.lastOffset(), action);
            previousOffset = batch.lastOffset();
        }
        return acks;
    }

    private static void check(Batch batch, long previousOffset) {
        long first = batch.firstOffset();
        long last = batch.lastOffset();
        if (first > last || first <= previousOffset || last == Long.MAX_VALUE) {
            throw new InvalidRequestException("an acknowledgement covers the offsets " + first + " to " + last
                    + ", but offsets must ascend from " + (previousOffset + 1) + " without overlapping");
        }
        int types = batch.types().size();
        if (types != 1 && types != last - first + 1) {
            throw new InvalidRequestException("the acknowledgement of the offsets " + first + " to " + last + " has "
                    + types + " types, but needs 1 or " + (last - first + 1));
        }
    }

    private Ack.Action action(byte type) {
        if (type < 0 || type >= ACTIONS.size()) {
            throw new InvalidRequestException(
                    "an acknowledgement has the type " + type + ", but the types are 0 to " + (ACTIONS.size() - 1));
        }
        Ack.Action action = ACTIONS.get(type);
        if (action == Ack.Action.RENEW && !mayRenew) {
            throw new InvalidRequestException("a request that renews a lock needs version 2 and IsRenewAck");
        }
        return action;
    }

    private void add(List<Ack> acks, long firstOffset, long lastOffset, Ack.Action action) {
        if (++runs > RUNS_MAX) {
            throw new InvalidRequestException("the request acknowledges more than " + RUNS_MAX
                    + " separate ranges of offsets; lower max.poll.records");
        }
        acks.add(Ack.of(firstOffset, lastOffset, action, null));
    }
}
