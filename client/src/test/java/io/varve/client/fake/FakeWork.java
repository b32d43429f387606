// SPDX-License-Identifier: Apache-2.0
package io.varve.client.fake;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.netty.buffer.Unpooled;
import io.varve.proto.Uuids;
import io.varve.proto.v1.GrantedRange;
import io.varve.proto.v1.WorkGrant;
import io.varve.proto.v1.WorkRequest;
import io.varve.proto.v1.WorkResponse;
import io.varve.transport.WorkBatches;
import java.util.LinkedHashSet;
import java.util.Set;

/** One Work stream of a fake node. It adds the batches to the grants of the cluster's {@link FakeQueue}. */
final class FakeWork implements StreamObserver<WorkRequest> {
    private final FakeNode node;
    private final StreamObserver<WorkBatches> answers;
    private final FakeQueue.Session session;

    FakeWork(FakeNode node, StreamObserver<WorkBatches> answers) {
        this.node = node;
        this.answers = answers;
        ((ServerCallStreamObserver<WorkBatches>) answers).setOnCancelHandler(() -> {});
        synchronized (node.cluster) {
            this.session = node.cluster.queue.open(node.id, this::send);
        }
    }

    private void send(WorkResponse response) {
        if (node.frozen) {
            return;
        }
        Set<byte[]> batches = new LinkedHashSet<>();
        WorkGrant grant = response.getGrant();
        for (GrantedRange range : grant.getRangesList()) {
            FakeLog log = node.topic(Uuids.fromBytes(grant.getTopicId())).log(grant.getPartition());
            for (long offset = range.getFirstOffset(); offset <= range.getLastOffset(); offset++) {
                batches.add(log.batchAt(offset));
            }
        }
        answers.onNext(new WorkBatches(response, Unpooled.copiedBuffer(batches.toArray(byte[][]::new))));
    }

    @Override
    public void onNext(WorkRequest request) {
        synchronized (node.cluster) {
            if (!node.frozen) {
                session.receive(request);
            }
        }
    }

    @Override
    public void onError(Throwable cause) {
        synchronized (node.cluster) {
            session.end(false);
        }
    }

    @Override
    public void onCompleted() {
        synchronized (node.cluster) {
            session.end(true);
            answers.onCompleted();
        }
    }
}
