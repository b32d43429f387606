// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.messages;

import static io.varve.proto.v1.MirrorServiceGrpc.getVerifyMirrorMethod;

import io.varve.client.internal.ClientContext;
import io.varve.proto.v1.VerifyMirrorRequest;
import io.varve.proto.v1.VerifyMirrorResponse;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Compares a link's topics with their source. One call is in flight at a time. */
public final class MirrorVerification {
    private static final int MAX_FINDINGS = 1000;
    private static final int ATTEMPTS_PER_PAGE = 3;

    private final AdminMessages messages;
    private final CompletableFuture<VerifyMirrorResponse> result = new CompletableFuture<>();
    private final VerifyMirrorResponse.Builder total = VerifyMirrorResponse.newBuilder();
    private final Consumer<VerifyMirrorResponse> onProgress;

    private MirrorVerification(AdminMessages messages, Consumer<VerifyMirrorResponse> onProgress) {
        this.messages = messages;
        this.onProgress = onProgress;
    }

    /**
     * Repeats the call until the comparison is complete, and returns the totals with the first 1,000 differences and warnings.
     *
     * @param onProgress receives the totals after each call, on the client's callback thread
     */
    public static CompletableFuture<VerifyMirrorResponse> run(
            AdminMessages messages, VerifyMirrorRequest request, Consumer<VerifyMirrorResponse> onProgress) {
        var verification = new MirrorVerification(messages, onProgress);
        verification.ask(request, 1);
        return verification.result;
    }

    private void ask(VerifyMirrorRequest request, int attempt) {
        var unused = messages.call(getVerifyMirrorMethod(), request)
                .handle((page, failure) -> {
                    if (failure == null) {
                        add(request, page);
                    } else if (ClientContext.asVarveException(failure).isRetriable() && attempt < ATTEMPTS_PER_PAGE) {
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
