// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.queue;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.client.internal.ClientContext;
import io.varve.client.internal.Connections;
import io.varve.client.internal.Errors;
import io.varve.client.internal.NodeAddress;
import io.varve.proto.v1.WorkConfirmation;
import io.varve.proto.v1.WorkDetached;
import io.varve.proto.v1.WorkGrant;
import io.varve.proto.v1.WorkRequest;
import io.varve.proto.v1.WorkResponse;
import io.varve.transport.BulkMethods;
import io.varve.transport.WorkBatches;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** One Work stream to a node. The worker's lock guards the sending side; the listener's methods run on an event loop. */
final class WorkCall extends ClientCall.Listener<WorkBatches> {
    /** The batches are on the heap and not pooled, so that deliveries can outlive the message. */
    private static final MethodDescriptor<WorkRequest, WorkBatches> METHOD =
            BulkMethods.work(new UnpooledByteBufAllocator(false, true), Connections.MAX_BATCH_BYTES);

    private final ClientContext context;
    private final Worker worker;
    private final int stream;
    private final int node;
    private @Nullable ClientCall<WorkRequest, WorkBatches> call;

    WorkCall(ClientContext context, Worker worker, int stream, int node) {
        this.context = context;
        this.worker = worker;
        this.stream = stream;
        this.node = node;
    }

    void open() {
        NodeAddress address = context.cluster().address(node);
        if (address == null) {
            ended(Errors.network("node " + node + " has no known address", Outcome.NOT_APPLIED));
            return;
        }
        try {
            call = context.connections().start(address, METHOD, BulkMethods.callOptions(), this);
            // Credit bounds what arrives.
            call.request(Integer.MAX_VALUE);
        } catch (RuntimeException | LinkageError e) {
            ended(Errors.of(e, subject()));
        }
    }

    void send(WorkRequest request) {
        if (call != null) {
            call.sendMessage(request);
        }
    }

    void halfClose() {
        if (call != null) {
            call.halfClose();
        }
    }

    void cancel() {
        if (call != null) {
            call.cancel("the worker is closed", null);
            call = null;
        }
    }

    @Override
    public void onMessage(WorkBatches message) {
        WorkResponse response = message.header();
        ByteBuffer bytes = message.batches().nioBuffer();
        message.release();
        switch (response.getResponseCase()) {
            case GRANT -> {
                WorkGrant grant = response.getGrant();
                GrantedBatches batches = new GrantedBatches(grant, bytes);
                worker.event((core, now) -> core.granted(stream, grant, batches, bytes.remaining(), now));
            }
            case CONFIRMATION -> {
                Map<Integer, ErrorDetails> refused = new HashMap<>();
                WorkConfirmation confirmation = response.getConfirmation();
                confirmation.getRefusedList().forEach(range -> refused.put(range.getIndex(), learn(range.getError())));
                worker.event((core, now) -> core.confirmed(confirmation.getNumber(), refused, now));
            }
            case DETACHED -> {
                WorkDetached detached = response.getDetached();
                ErrorDetails error = learn(detached.getError());
                worker.event((core, now) ->
                        core.detached(stream, detached.getTopicId(), detached.getPartition(), error, now));
            }
            case RESPONSE_NOT_SET -> {}
        }
    }

    private ErrorDetails learn(io.varve.proto.v1.Error sent) {
        ErrorDetails error = Errors.of(sent);
        if (error.retriable()) {
            context.cluster().learnFrom(error);
        }
        return error;
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
        ended(context.cluster().explain(node, Errors.ended(status, trailers, subject(), Outcome.NOT_APPLIED)));
    }

    /** gRPC may close a call on the thread that uses it, which is inside the core. */
    private void ended(ErrorDetails error) {
        context.timer().after(0, () -> worker.ended(stream, error));
    }

    private String subject() {
        return "Work at node " + node;
    }
}
