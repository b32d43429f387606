// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.grpc.Status;
import io.netty.handler.ssl.NotSslRecordException;

/** One side of a connection wants TLS, and the other has none. Stateless. */
public final class TlsMismatch {
    /** What a listener with TLS says to whoever comes without. */
    static final String WANTED = "this port speaks TLS";

    private TlsMismatch() {}

    /** Whether a call failed because the node wants TLS, and this client had none. */
    public static boolean isWantedThere(Status status) {
        String description = status.getDescription();
        return description != null && description.contains(WANTED);
    }

    /** Whether it failed because the node answered in the clear. */
    public static boolean isMissingThere(Status status) {
        return CallFailure.find(status.getCause(), NotSslRecordException.class) != null;
    }
}
