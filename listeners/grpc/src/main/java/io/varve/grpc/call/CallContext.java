// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.call;

import io.grpc.Context;
import io.varve.broker.security.Caller;
import java.util.Objects;

/** Carries the {@link Caller} from the interceptor to the service that handles the call. */
public final class CallContext {
    static final Context.Key<Caller> KEY = Context.key("varve-caller");

    private CallContext() {}

    /** Returns the client of the call that this thread is handling. */
    public static Caller caller() {
        return Objects.requireNonNull(KEY.get(), "this thread handles no call that came through the interceptor");
    }
}
