// SPDX-License-Identifier: Apache-2.0
package io.varve.node.api;

import io.grpc.stub.StreamObserver;
import io.varve.metadata.image.MetadataImage;
import io.varve.node.peer.PeerChannels;
import io.varve.proto.internal.v1.CertificateServiceGrpc;
import io.varve.proto.internal.v1.ReadCertificateRequest;
import io.varve.proto.internal.v1.ReadCertificateResponse;
import io.varve.proto.v1.DescribeCertificatesResponse;
import io.varve.proto.v1.NodeCertificate;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** The certificate of this node, and those of the others, which are asked over their peer ports. <i>Thread-safe.</i> */
public final class NodeCertificates extends CertificateServiceGrpc.CertificateServiceImplBase {

    private final Supplier<NodeCertificate> own;
    private final Supplier<MetadataImage> image;
    private final PeerQuestions peers;

    public NodeCertificates(Supplier<NodeCertificate> own, Supplier<MetadataImage> image, PeerChannels channels) {
        this.own = own;
        this.image = image;
        this.peers = new PeerQuestions(channels, AskedLeaders.PATIENCE);
    }

    @Override
    public void readCertificate(ReadCertificateRequest request, StreamObserver<ReadCertificateResponse> observer) {
        observer.onNext(
                ReadCertificateResponse.newBuilder().setCertificate(own.get()).build());
        observer.onCompleted();
    }

    CompletableFuture<DescribeCertificatesResponse> all() {
        MetadataImage now = image.get();
        NodeCertificate here = own.get();
        return peers.askOthers(
                        now,
                        here.getNodeId(),
                        CertificateServiceGrpc.getReadCertificateMethod(),
                        ReadCertificateRequest.getDefaultInstance())
                .thenApply(others -> {
                    var all = DescribeCertificatesResponse.newBuilder()
                            .addAllRevoked(now.security().revoked());
                    for (int id : now.brokers().keySet()) {
                        ReadCertificateResponse told = others.get(id);
                        if (id == here.getNodeId()) {
                            all.addNodes(here);
                        } else if (told != null) {
                            all.addNodes(told.getCertificate());
                        } else {
                            all.addNodesBuilder().setNodeId(id).setProblem("it does not answer");
                        }
                    }
                    return all.build();
                });
    }
}
