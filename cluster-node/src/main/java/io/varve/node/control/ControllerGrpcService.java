// SPDX-License-Identifier: Apache-2.0
package io.varve.node.control;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.varve.metadata.MetadataRejection;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.machine.CommandCodec;
import io.varve.metadata.machine.CommandCodec.Decoded.Understood;
import io.varve.metadata.machine.CommandTable;
import io.varve.metadata.runtime.ControllerLoop;
import io.varve.proto.internal.v1.ControllerServiceGrpc.ControllerServiceImplBase;
import io.varve.proto.internal.v1.ExecuteRequest;
import io.varve.proto.internal.v1.ExecuteResponse;
import io.varve.proto.internal.v1.HeartbeatRequest;
import io.varve.proto.internal.v1.HeartbeatResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.transport.CertifiedNode;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves this voter's controller to other nodes. Its callbacks run on event loops and must not block. <i>Thread-safe.</i> */
public final class ControllerGrpcService extends ControllerServiceImplBase {

    private static final Logger LOG = LoggerFactory.getLogger(ControllerGrpcService.class);

    private final ControllerLoop controller;

    /** Each node's newest open stream. The end of a stream that the node has already replaced says nothing about the node. */
    private final Map<Integer, Heartbeats> newest = new ConcurrentHashMap<>();

    public ControllerGrpcService(ControllerLoop controller) {
        this.controller = controller;
    }

    @Override
    public void execute(ExecuteRequest request, StreamObserver<ExecuteResponse> answers) {
        ByteString bytes = request.getCommand();
        if (!(CommandCodec.decode(bytes.toByteArray()) instanceof Understood understood)) {
            answer(
                    answers,
                    refused(MetadataRejection.notApplied(
                            ErrorReason.ERROR_REASON_UNSUPPORTED_VERSION,
                            "the controller does not understand this command of %d bytes".formatted(bytes.size()))));
            return;
        }
        CommandTable.sender(understood.command().body()).ifPresent(CertifiedNode::require);
        var unused = controller
                .execute(understood.command())
                .handle((reply, failure) -> failure == null ? ControlMessages.response(reply) : refused(failure))
                .thenAccept(response -> answer(answers, response));
    }

    private ExecuteResponse refused(Throwable failure) {
        return ExecuteResponse.newBuilder()
                .setRefused(ControlMessages.refused(failure, controller.hint()))
                .build();
    }

    private static void answer(StreamObserver<ExecuteResponse> answers, ExecuteResponse response) {
        if (answers instanceof ServerCallStreamObserver<ExecuteResponse> call && call.isCancelled()) {
            return;
        }
        answers.onNext(response);
        answers.onCompleted();
    }

    @Override
    public StreamObserver<HeartbeatRequest> heartbeat(StreamObserver<HeartbeatResponse> answers) {
        return new Heartbeats((ServerCallStreamObserver<HeartbeatResponse>) answers);
    }

    /** The stream of one node. <i>Requests are confined to the event loop of their connection.</i> */
    private final class Heartbeats implements StreamObserver<HeartbeatRequest> {

        private final ServerCallStreamObserver<HeartbeatResponse> answers; // guarded by itself
        private @Nullable BrokerRef broker;
        private boolean ended; // guarded by answers

        Heartbeats(ServerCallStreamObserver<HeartbeatResponse> answers) {
            this.answers = answers;
            answers.setOnCancelHandler(this::onClosed);
        }

        @Override
        public void onNext(HeartbeatRequest request) {
            if (controller.isClosed()) {
                end(); // The stream has outlived the voter. If this node becomes a voter again, it has a new service.
                return;
            }
            var heartbeat = ControlMessages.heartbeat(request);
            CertifiedNode.require(heartbeat.broker().nodeId());
            if (broker == null) {
                broker = heartbeat.broker();
                newest.put(broker.nodeId(), this);
            } else if (broker.nodeId() == heartbeat.broker().nodeId()) {
                broker = heartbeat.broker(); // The node may have registered again.
            }
            long number = request.getNumber();
            var unused = controller
                    .heartbeat(heartbeat)
                    .handle((reply, failure) -> failure == null
                            ? ControlMessages.accepted(number, reply)
                            : HeartbeatResponse.newBuilder()
                                    .setNumber(number)
                                    .setRefused(ControlMessages.refused(failure, controller.hint()))
                                    .build())
                    .thenAccept(this::send);
        }

        private void send(HeartbeatResponse response) {
            synchronized (answers) {
                if (!ended && !answers.isCancelled()) {
                    answers.onNext(response);
                }
            }
        }

        private void end() {
            synchronized (answers) {
                if (!ended && !answers.isCancelled()) {
                    ended = true;
                    answers.onError(Status.UNAVAILABLE
                            .withDescription("this node is no longer a voter; retry on a new stream")
                            .asRuntimeException());
                }
            }
        }

        @Override
        public void onError(Throwable why) {
            onClosed();
        }

        @Override
        public void onCompleted() {
            onClosed();
            answers.onCompleted(); // No other thread sends after the stream has ended.
        }

        private void onClosed() {
            synchronized (answers) {
                if (ended) {
                    return;
                }
                ended = true;
            }
            BrokerRef gone = broker;
            if (gone != null && newest.remove(gone.nodeId(), this)) {
                LOG.debug("the heartbeat stream of node {} was closed", gone.nodeId());
                controller.heartbeatStreamClosed(gone);
            }
        }
    }
}
