// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.control;

import com.google.protobuf.Message;
import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.varve.broker.mirror.MirrorAdmin;
import io.varve.broker.mirror.MirrorOperations;
import io.varve.broker.security.Caller;
import io.varve.grpc.call.ServiceBinder;
import io.varve.proto.v1.MirrorServiceGrpc;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Binds the service for links to its operations in the broker. */
final class MirrorServices {
    private final MirrorAdmin mirrors;
    private final ServiceBinder binder;

    private interface MirrorCall<Q, A> {
        CompletableFuture<A> call(MirrorOperations operations, Caller caller, Q request);
    }

    private MirrorServices(MirrorAdmin mirrors, Executor replies) {
        this.mirrors = mirrors;
        this.binder = new ServiceBinder(MirrorServiceGrpc.getServiceDescriptor(), replies);
    }

    static BindableService of(MirrorAdmin mirrors, Executor replies) {
        return new MirrorServices(mirrors, replies)
                .bind(MirrorServiceGrpc.getCheckMirrorMethod(), MirrorOperations::checkMirror)
                .bind(MirrorServiceGrpc.getCreateMirrorMethod(), MirrorOperations::createMirror)
                .bind(MirrorServiceGrpc.getAlterMirrorMethod(), MirrorOperations::alterMirror)
                .bind(MirrorServiceGrpc.getPauseMirrorMethod(), MirrorOperations::pauseMirror)
                .bind(MirrorServiceGrpc.getResumeMirrorMethod(), MirrorOperations::resumeMirror)
                .bind(MirrorServiceGrpc.getDeleteMirrorMethod(), MirrorOperations::deleteMirror)
                .bind(MirrorServiceGrpc.getVerifyMirrorMethod(), MirrorOperations::verifyMirror)
                .bind(MirrorServiceGrpc.getCopyMirrorAclsMethod(), MirrorOperations::copyMirrorAcls)
                .bind(MirrorServiceGrpc.getPromoteMirrorMethod(), MirrorOperations::promoteMirror)
                .bind(MirrorServiceGrpc.getDemoteTopicsMethod(), MirrorOperations::demoteTopics)
                .binder
                .async(MirrorServiceGrpc.getDescribeMirrorsMethod(), mirrors::describeMirrors);
    }

    private <Q extends Message, A> MirrorServices bind(MethodDescriptor<Q, A> method, MirrorCall<Q, A> operation) {
        binder.async(method, (caller, request) -> operation.call(mirrors.authorize(caller, request), caller, request));
        return this;
    }
}
