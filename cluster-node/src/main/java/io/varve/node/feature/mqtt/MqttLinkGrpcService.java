// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.mqtt;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.varve.proto.internal.v1.MqttFrame;
import io.varve.proto.internal.v1.MqttLinkServiceGrpc;
import io.varve.proto.internal.v1.SendMqttFramesRequest;
import io.varve.proto.internal.v1.SendMqttFramesResponse;
import io.varve.transport.CertifiedNode;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;

/** {@code varve.internal.v1.MqttLinkService}. It reads frames no faster than the MQTT loops handle them (M11). <i>Thread-safe.</i> */
public final class MqttLinkGrpcService extends MqttLinkServiceGrpc.MqttLinkServiceImplBase {
    private static final int FRAMES_PER_REQUEST = 8;

    private final BiConsumer<MqttFrame, Runnable> receiver;

    /** @param receiver runs the task, on any thread, when it has handled the frame */
    public MqttLinkGrpcService(BiConsumer<MqttFrame, Runnable> receiver) {
        this.receiver = receiver;
    }

    @Override
    public StreamObserver<SendMqttFramesRequest> sendMqttFrames(StreamObserver<SendMqttFramesResponse> response) {
        var call = (ServerCallStreamObserver<SendMqttFramesResponse>) response;
        call.disableAutoRequest();
        call.request(2 * FRAMES_PER_REQUEST);
        return new StreamObserver<>() {
            private final AtomicLong handledFrames = new AtomicLong();

            @Override
            public void onNext(SendMqttFramesRequest request) {
                CertifiedNode.require(request.getFrame().getNodeId());
                receiver.accept(request.getFrame(), () -> {
                    if (handledFrames.incrementAndGet() % FRAMES_PER_REQUEST == 0) {
                        call.request(FRAMES_PER_REQUEST);
                    }
                });
            }

            @Override
            public void onError(Throwable cause) {
                // The sender opens another stream, and the cores notice the gap (M12).
            }

            @Override
            public void onCompleted() {
                call.onNext(SendMqttFramesResponse.getDefaultInstance());
                call.onCompleted();
            }
        };
    }
}
