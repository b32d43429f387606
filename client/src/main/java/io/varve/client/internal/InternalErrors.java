// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.transport.CallFailure;
import java.util.Map;

/** Describes failures of the client or its libraries. It uses neither gRPC nor protobuf, which may be the cause. <i>Thread-safe.</i> */
public final class InternalErrors {
    private InternalErrors() {}

    /**
     * @param what the operation, which precedes "failed" in the message
     * @param outcome whether the operation may have been applied
     */
    public static ErrorDetails of(Throwable cause, String what, Outcome outcome) {
        Throwable linkage = CallFailure.find(cause, LinkageError.class);
        Throwable root = linkage == null ? cause : linkage;
        return new ErrorDetails(
                ErrorCode.INTERNAL,
                "UNKNOWN_SERVER_ERROR",
                what + " failed: " + root,
                linkage == null
                        ? "see the client's log"
                        : "a library on the class path is missing, or older than the client requires; use varve-client-shaded, or"
                                + " import grpc-bom, netty-bom and protobuf-bom in the versions that the client depends on",
                false,
                outcome,
                Map.of(),
                root);
    }
}
