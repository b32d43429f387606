// SPDX-License-Identifier: Apache-2.0
package io.varve.transport.http;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Answers requests. The methods run on the server's only event loop, so they must not block. */
public interface HttpHandler {
    /** Returns the size of the largest body that the server should collect for this request. */
    default int maxBodyBytes(HttpCall call) {
        return 0;
    }

    /** Returns null if the server may give memory to this request's large body, and otherwise the response. */
    default CompletableFuture<@Nullable HttpReply> admit(HttpCall call) {
        return CompletableFuture.completedFuture(null);
    }

    /** Words a refusal by the server itself. */
    default HttpReply refusal(int status, String message) {
        return HttpReply.text(status, message);
    }

    /**
     * Returns the response, which may complete on any thread. A failure is logged and answered with status 500.
     *
     * @param body null if it is larger than {@link #maxBodyBytes}
     */
    CompletableFuture<HttpReply> handle(HttpCall call, byte @Nullable [] body);
}
