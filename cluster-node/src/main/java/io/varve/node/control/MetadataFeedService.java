// SPDX-License-Identifier: Apache-2.0
package io.varve.node.control;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.varve.metadata.stream.StreamMessage;
import io.varve.proto.internal.v1.FollowRequest;
import io.varve.proto.internal.v1.FollowResponse;
import io.varve.proto.internal.v1.MetadataStreamServiceGrpc.MetadataStreamServiceImplBase;
import io.varve.transport.CertifiedNode;

/** Serves this voter's metadata to non-voters. <i>Thread-safe.</i> */
public final class MetadataFeedService extends MetadataStreamServiceImplBase {

    private final FeedLoop feed;

    public MetadataFeedService(FeedLoop feed) {
        this.feed = feed;
    }

    @Override
    public StreamObserver<FollowRequest> follow(StreamObserver<FollowResponse> answers) {
        var call = (ServerCallStreamObserver<FollowResponse>) answers;
        long stream = feed.opened(new Call(call));
        call.setOnCancelHandler(() -> feed.closed(stream));
        call.setOnReadyHandler(() -> feed.ready(stream));
        return new StreamObserver<>() {
            @Override
            public void onNext(FollowRequest request) {
                CertifiedNode.require(request.getNodeId());
                feed.subscribe(stream, MetadataMessages.subscribe(request));
            }

            @Override
            public void onError(Throwable why) {
                feed.closed(stream);
            }

            @Override
            public void onCompleted() {
                feed.closed(stream);
            }
        };
    }

    private record Call(ServerCallStreamObserver<FollowResponse> answers) implements FeedLoop.Inbound {

        @Override
        public boolean send(StreamMessage.ToFollower message) {
            if (answers.isCancelled()) {
                return true;
            }
            answers.onNext(MetadataMessages.response(message));
            return answers.isReady();
        }

        @Override
        public void end() {
            if (!answers.isCancelled()) {
                answers.onCompleted();
            }
        }
    }
}
