// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.messages;

import io.grpc.MethodDescriptor;
import io.varve.client.internal.ClientContext;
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
import io.varve.proto.v1.MirrorServiceGrpc;
import io.varve.proto.v1.PauseMirrorRequest;
import io.varve.proto.v1.PauseMirrorResponse;
import io.varve.proto.v1.PromoteMirrorRequest;
import io.varve.proto.v1.PromoteMirrorResponse;
import io.varve.proto.v1.ResumeMirrorRequest;
import io.varve.proto.v1.ResumeMirrorResponse;
import io.varve.proto.v1.VerifyMirrorRequest;
import io.varve.proto.v1.VerifyMirrorResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * The calls of {@code mirror.proto}. Only {@link #describe} is sent to a second node while the first is silent, because the others take
 * seconds and load the source. <i>Thread-safe.</i>
 */
public final class MirrorMessages {
    private static final int MAX_FINDINGS = 1000;
    private static final int ATTEMPTS_PER_PAGE = 3;

    private final MessageCalls calls;
    private final ClientContext context;
    private final Duration longTimeout;

    /** @param longTimeout the timeout of the calls that wait for the source or for transactions */
    public MirrorMessages(ClientContext context, Duration longTimeout) {
        this.calls = new MessageCalls(context);
        this.context = context;
        this.longTimeout = longTimeout;
    }

    private <Q, R> CompletableFuture<R> longCall(MethodDescriptor<Q, R> method, Q request) {
        return calls.toUser(context.cluster().askAny(method, request, false, longTimeout));
    }

    /** @param name empty for all links */
    public CompletableFuture<DescribeMirrorsResponse> describe(String name, boolean includePartitions) {
        var request = DescribeMirrorsRequest.newBuilder().setName(name).setIncludePartitions(includePartitions);
        return calls.question(MirrorServiceGrpc.getDescribeMirrorsMethod(), request.build());
    }

    public CompletableFuture<CheckMirrorResponse> check(CheckMirrorRequest request) {
        return longCall(MirrorServiceGrpc.getCheckMirrorMethod(), request);
    }

    public CompletableFuture<CreateMirrorResponse> create(CreateMirrorRequest request) {
        return longCall(MirrorServiceGrpc.getCreateMirrorMethod(), request);
    }

    public CompletableFuture<AlterMirrorResponse> alter(AlterMirrorRequest request) {
        return calls.change(MirrorServiceGrpc.getAlterMirrorMethod(), request);
    }

    public CompletableFuture<PauseMirrorResponse> pause(PauseMirrorRequest request) {
        return calls.change(MirrorServiceGrpc.getPauseMirrorMethod(), request);
    }

    public CompletableFuture<ResumeMirrorResponse> resume(ResumeMirrorRequest request) {
        return calls.change(MirrorServiceGrpc.getResumeMirrorMethod(), request);
    }

    public CompletableFuture<DeleteMirrorResponse> delete(DeleteMirrorRequest request) {
        return calls.change(MirrorServiceGrpc.getDeleteMirrorMethod(), request);
    }

    public CompletableFuture<CopyMirrorAclsResponse> copyAcls(CopyMirrorAclsRequest request) {
        return longCall(MirrorServiceGrpc.getCopyMirrorAclsMethod(), request);
    }

    public CompletableFuture<PromoteMirrorResponse> promote(PromoteMirrorRequest request) {
        return longCall(MirrorServiceGrpc.getPromoteMirrorMethod(), request);
    }

    public CompletableFuture<DemoteTopicsResponse> demote(DemoteTopicsRequest request) {
        return longCall(MirrorServiceGrpc.getDemoteTopicsMethod(), request);
    }

    /**
     * Repeats the call until the comparison is complete, and returns the totals with the first 1,000 differences and warnings.
     *
     * @param onProgress receives the totals after each call, on the client's callback thread
     */
    public CompletableFuture<VerifyMirrorResponse> verify(
            VerifyMirrorRequest request, Consumer<VerifyMirrorResponse> onProgress) {
        Verification verification = new Verification(onProgress);
        verification.ask(request, 1);
        return verification.result;
    }

    /** One call is in flight at a time. */
    private final class Verification {
        final CompletableFuture<VerifyMirrorResponse> result = new CompletableFuture<>();
        private final VerifyMirrorResponse.Builder total = VerifyMirrorResponse.newBuilder();
        private final Consumer<VerifyMirrorResponse> onProgress;

        Verification(Consumer<VerifyMirrorResponse> onProgress) {
            this.onProgress = onProgress;
        }

        void ask(VerifyMirrorRequest request, int attempt) {
            var unused = longCall(MirrorServiceGrpc.getVerifyMirrorMethod(), request)
                    .handle((page, failure) -> {
                        if (failure == null) {
                            add(request, page);
                        } else if (ClientContext.asVarveException(failure).isRetriable()
                                && attempt < ATTEMPTS_PER_PAGE) {
                            ask(request, attempt + 1); // The loss of a node must not discard hours of work.
                        } else {
                            result.completeExceptionally(failure);
                        }
                        return true;
                    })
                    .exceptionally(result::completeExceptionally);
        }

        private void add(VerifyMirrorRequest request, VerifyMirrorResponse page) {
            page.getDifferencesList().stream()
                    .limit(MAX_FINDINGS - total.getDifferencesCount())
                    .forEach(total::addDifferences);
            page.getWarningsList().stream()
                    .limit(MAX_FINDINGS - total.getWarningsCount())
                    .forEach(total::addWarnings);
            total.setRecords(total.getRecords() + page.getRecords())
                    .setGroups(total.getGroups() + page.getGroups())
                    .setPartitionsDone(page.getPartitionsDone())
                    .setPartitions(page.getPartitions());
            onProgress.accept(total.build());
            if (page.getCursor().isEmpty()) {
                result.complete(total.build());
            } else if (!result.isCancelled()) {
                ask(request.toBuilder().setCursor(page.getCursor()).build(), 1);
            }
        }
    }
}
