// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import com.google.protobuf.Message;
import io.varve.proto.internal.v1.ForwardGroupCallRequest;
import io.varve.proto.internal.v1.ReadMirrorProgressRequest;
import io.varve.proto.v1.PromoteMirrorRequest;
import io.varve.simulation.client.ClientRequest;
import io.varve.simulation.client.NodeFront;
import io.varve.simulation.client.QueueRequest;
import io.varve.simulation.client.TransactionRequest;
import io.varve.simulation.engine.NetStream;
import io.varve.simulation.engine.StreamHandler;
import io.varve.simulation.engine.StreamHandler.Closed;
import org.jspecify.annotations.Nullable;

/** The connections of clients to a node. */
final class ClientDoor {
    /** What a client says when it dials. */
    static final String HELLO = "client";

    /** Links and backups answer the other calls that they share in the same way. */
    private static boolean isForLinks(Message request) {
        return request instanceof PromoteMirrorRequest
                || request instanceof ReadMirrorProgressRequest
                || (request instanceof ForwardGroupCallRequest call && call.hasCommitCheckpoint());
    }

    StreamHandler accept(NetStream stream, NodeLoop loop, NodeFront front, NodeGroups groups, NodeRepair repair) {
        GroupVisit visit = new GroupVisit(groups);
        NodeLinks links = groups.links();
        NodeTiering tiering = groups.tiering();
        return new StreamHandler() {
            private boolean asksGroups;
            private @Nullable QueueVisit worker;

            @Override
            public void onMessage(Object payload) {
                WireTransfer.Numbered request = (WireTransfer.Numbered) payload;
                NodeFront.Reply reply = answer -> stream.send(new WireTransfer.Numbered(request.number(), answer));
                if (request.body() instanceof ClientRequest.OfGroup asked) {
                    asksGroups = true;
                    loop.run(() -> visit.handle(asked, reply));
                } else if (request.body() instanceof TransactionRequest.Peer peer
                        && NodeRepair.serves(peer.request())) {
                    repair.receive(peer.request(), reply);
                } else if (links != null
                        && request.body() instanceof TransactionRequest.Peer peer
                        && (tiering == null || isForLinks(peer.request()))) {
                    links.receive(stream, peer.request(), reply);
                } else if (tiering != null && request.body() instanceof TransactionRequest.Peer peer) {
                    loop.run(() -> tiering.receive(peer.request(), reply));
                } else if (request.body() instanceof TransactionRequest asked) {
                    groups.transactions().receive(stream, asked, reply);
                } else if (request.body() instanceof QueueRequest.State call) {
                    groups.queues().receive(stream, call, reply);
                } else if (request.body() instanceof QueueRequest asked) {
                    if (worker == null) {
                        worker = new QueueVisit(
                                groups.queues(),
                                records -> stream.send(new WireTransfer.Numbered(QueueRequest.PUSHED, records)));
                    }
                    worker.receive(asked, reply);
                } else {
                    loop.run(() -> front.handle((ClientRequest) request.body(), reply));
                }
            }

            @Override
            public void onClosed(Closed why) {
                if (worker != null) {
                    worker.close();
                }
                if (asksGroups) {
                    loop.run(visit::close);
                }
            }
        };
    }
}
