// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.mirror;

import io.varve.broker.error.BrokerException;
import io.varve.broker.security.Caller;
import io.varve.proto.v1.AlterMirrorRequest;
import io.varve.proto.v1.AlterMirrorResponse;
import io.varve.proto.v1.CheckMirrorRequest;
import io.varve.proto.v1.CheckMirrorResponse;
import io.varve.proto.v1.CopyMirrorAclsRequest;
import io.varve.proto.v1.CopyMirrorAclsResponse;
import io.varve.proto.v1.CreateMirrorRequest;
import io.varve.proto.v1.CreateMirrorResponse;
import io.varve.proto.v1.DeleteMirrorRequest;
import io.varve.proto.v1.DeleteMirrorResponse;
import io.varve.proto.v1.DemoteTopicsRequest;
import io.varve.proto.v1.DemoteTopicsResponse;
import io.varve.proto.v1.DescribeMirrorsRequest;
import io.varve.proto.v1.DescribeMirrorsResponse;
import io.varve.proto.v1.PauseMirrorRequest;
import io.varve.proto.v1.PauseMirrorResponse;
import io.varve.proto.v1.PromoteMirrorRequest;
import io.varve.proto.v1.PromoteMirrorResponse;
import io.varve.proto.v1.ResumeMirrorRequest;
import io.varve.proto.v1.ResumeMirrorResponse;
import io.varve.proto.v1.VerifyMirrorRequest;
import io.varve.proto.v1.VerifyMirrorResponse;
import java.util.concurrent.CompletableFuture;

/**
 * The methods of {@code mirror.proto}, which says what each one does. {@link MirrorAdmin} has authorized and audited the caller. A method
 * runs on a call thread. It throws a {@link BrokerException} if it refuses before it starts; after that, its future fails with one.
 * <i>Thread-safe.</i>
 */
public interface MirrorOperations {
    /**
     * Completes within a few seconds even if the source, a node or a link's coordinator is down, and reports that in the link's errors.
     * Without links it completes at once, at every feature level.
     */
    CompletableFuture<DescribeMirrorsResponse> describeMirrors(DescribeMirrorsRequest request);

    CompletableFuture<CheckMirrorResponse> checkMirror(Caller caller, CheckMirrorRequest request);

    CompletableFuture<CreateMirrorResponse> createMirror(Caller caller, CreateMirrorRequest request);

    CompletableFuture<AlterMirrorResponse> alterMirror(Caller caller, AlterMirrorRequest request);

    CompletableFuture<PauseMirrorResponse> pauseMirror(Caller caller, PauseMirrorRequest request);

    CompletableFuture<ResumeMirrorResponse> resumeMirror(Caller caller, ResumeMirrorRequest request);

    CompletableFuture<DeleteMirrorResponse> deleteMirror(Caller caller, DeleteMirrorRequest request);

    CompletableFuture<VerifyMirrorResponse> verifyMirror(Caller caller, VerifyMirrorRequest request);

    CompletableFuture<CopyMirrorAclsResponse> copyMirrorAcls(Caller caller, CopyMirrorAclsRequest request);

    CompletableFuture<PromoteMirrorResponse> promoteMirror(Caller caller, PromoteMirrorRequest request);

    CompletableFuture<DemoteTopicsResponse> demoteTopics(Caller caller, DemoteTopicsRequest request);
}
