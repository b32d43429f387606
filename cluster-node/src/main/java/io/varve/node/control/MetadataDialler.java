// SPDX-License-Identifier: Apache-2.0
package io.varve.node.control;

import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.varve.metadata.stream.StreamMessage;
import io.varve.node.peer.PeerChannels;
import io.varve.node.peer.PeerChannels.Use;
import io.varve.proto.internal.v1.FollowRequest;
import io.varve.proto.internal.v1.FollowResponse;
import io.varve.proto.internal.v1.MetadataStreamServiceGrpc;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Metadata streams to the peer ports of voters. <i>Thread-safe.</i> */
public record MetadataDialler(PeerChannels channels) implements MetadataStream.Dialler {

    private static final Logger LOG = LoggerFactory.getLogger(MetadataDialler.class);

    @Override
    public MetadataStream.Outbound dial(int voter, Consumer<StreamMessage.ToFollower> onMessage, Runnable onEnd) {
        Call call = new Call(onMessage, onEnd);
        channels.channel(voter, Use.CALLS)
                .ifPresentOrElse(
                        channel -> {
                            var unused =
                                    MetadataStreamServiceGrpc.newStub(channel).follow(call);
                        },
                        onEnd);
        return call;
    }

    private static final class Call
            implements MetadataStream.Outbound, ClientResponseObserver<FollowRequest, FollowResponse> {

        private final Consumer<StreamMessage.ToFollower> onMessage;
        private final Runnable onEnd;
        private @Nullable ClientCallStreamObserver<FollowRequest> requests; // null if the voter's address is unknown

        Call(Consumer<StreamMessage.ToFollower> onMessage, Runnable onEnd) {
            this.onMessage = onMessage;
            this.onEnd = onEnd;
        }

        @Override
        public void beforeStart(ClientCallStreamObserver<FollowRequest> call) {
            requests = call;
        }

        @Override
        public void send(StreamMessage.Subscribe request) {
            if (requests != null) {
                requests.onNext(MetadataMessages.request(request));
            }
        }

        @Override
        public void cancel() {
            if (requests != null) {
                requests.cancel("the node switched to another voter", null);
            }
        }

        @Override
        public void onNext(FollowResponse response) {
            onMessage.accept(MetadataMessages.message(response));
        }

        @Override
        public void onError(Throwable why) {
            LOG.debug("a metadata stream failed: {}", Status.fromThrowable(why));
            onEnd.run();
        }

        @Override
        public void onCompleted() {
            onEnd.run();
        }
    }
}
