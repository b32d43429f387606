// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.unary;

import io.varve.broker.data.DataPlane;
import io.varve.broker.data.ReadSession;
import io.varve.broker.data.RecordAppends;
import io.varve.broker.error.BrokerException;
import io.varve.broker.queue.QueueOperations;
import io.varve.broker.queue.admin.QueueRequestChecks;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.AckRange;
import io.varve.proto.v1.AcknowledgeRequest;
import io.varve.proto.v1.AcknowledgeResponse;
import io.varve.proto.v1.Acknowledgement;
import io.varve.proto.v1.AcknowledgementResult;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.ReceiveRequest;
import io.varve.proto.v1.Resource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Serves {@code Receive} and {@code Acknowledge} on any node. It checks the caller's ACLs and quota (Q22), and asks the
 * leaders. A method throws a {@link BrokerException} if it refuses the whole request. <i>Thread-safe</i>; no method blocks.
 */
public final class UnaryQueues {
    private static final int RECORDS_MAX = 1_000;

    private final QueueOperations queues;
    private final DataPlane plane;
    private final WorkerCalls leaders;

    public UnaryQueues(QueueOperations queues, DataPlane plane) {
        Executor calls = plane.resources().calls();
        this.queues = queues;
        this.plane = plane;
        this.leaders = new WorkerCalls(new LeaderRequests(queues, calls), plane.router(), calls);
    }

    /** Starts a call, which the listener must close or cancel. */
    public ReceiveCall receive(Caller caller, ReceiveRequest request, ReadSession.StallListener onStall) {
        queues.authorize(caller, request.getQueue());
        caller.require(Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, request.getTopic());
        check(request);
        RecordAppends.refuseWhileThrottled(caller, caller.consumed(0));
        var call = new ReceiveCall(leaders, plane, caller, plane.reads(caller, onStall), request);
        var unused = queues.admin()
                .prepareNative(caller, request.getQueue())
                .copy()
                .orTimeout(caller.timeLeft().toNanos(), TimeUnit.NANOSECONDS)
                .thenRun(call::start)
                .whenComplete((started, failure) -> {
                    if (failure != null) {
                        call.fail(BrokerException.errorOf(failure));
                    }
                });
        return call;
    }

    private void check(ReceiveRequest request) {
        if (request.getMaxRecords() < 0 || request.getMaxRecords() > RECORDS_MAX) {
            throw AckRanges.invalid(
                    "max_records must be from 0 to " + RECORDS_MAX + ", but is " + request.getMaxRecords());
        }
        if (request.getMaxWaitMs() < 0) {
            throw AckRanges.invalid("max_wait_ms must be 0 or more, but is " + request.getMaxWaitMs());
        }
        AckRanges.checkLock(request.getLockMs());
        QueueRequestChecks.requireOrdinary(plane.lookup().topic(request.getTopic()));
    }

    /** The future completes on any thread, when every acknowledgement is committed or has failed (Q5). */
    public CompletableFuture<AcknowledgeResponse> acknowledge(Caller caller, AcknowledgeRequest request) {
        queues.authorize(caller, request.getQueue());
        int count = request.getAcknowledgementsCount();
        if (count < 1 || count > RECORDS_MAX) {
            throw AckRanges.invalid(
                    "a request must have from 1 to " + RECORDS_MAX + " acknowledgements, but has " + count);
        }
        var response = AcknowledgeResponse.newBuilder();
        List<AckRange> ranges = new ArrayList<>();
        List<Integer> indexes = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            try {
                ranges.add(range(caller, request.getQueue(), request.getAcknowledgements(i)));
                indexes.add(i);
                response.addResults(AcknowledgementResult.getDefaultInstance());
            } catch (BrokerException refusal) {
                response.addResults(WorkerCalls.failed(refusal.error()));
            }
        }
        return leaders.acknowledge(request.getQueue(), ranges).thenApply(results -> {
            for (int i = 0; i < results.size(); i++) {
                response.setResults(indexes.get(i), results.get(i));
            }
            return response.build();
        });
    }

    private AckRange range(Caller caller, String queue, Acknowledgement acknowledgement) {
        TextReceipt receipt = TextReceipt.parse(queue, acknowledgement.getReceipt());
        TopicImage topic = plane.lookup().topic(receipt.topicId());
        caller.require(Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, topic.name());
        AckRange.Builder range = receipt.range()
                .setActionValue(acknowledgement.getActionValue())
                .setLockMs(acknowledgement.getLockMs())
                .setReason(AckRanges.shorten(acknowledgement.getReason()));
        if (acknowledgement.hasDelayMs()) {
            range.setDelayMs(acknowledgement.getDelayMs());
        }
        return range.build();
    }
}
