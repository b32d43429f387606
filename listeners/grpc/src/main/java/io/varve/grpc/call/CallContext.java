// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.call;

import io.grpc.Context;
import io.varve.broker.security.Caller;

/** Carries the {@link Caller} from the interceptor to the service that handles the call. <i>Thread-safe.</i> */
public final class CallContext {
    static final Context.Key<CallContext> KEY = Context.key("varve-caller");

    private final Caller caller;
    private volatile boolean isTaken; // volatile: a service may respond on another thread

    CallContext(Caller caller) {
        this.caller = caller;
    }

    /** Returns the client of the call that this thread is handling. */
    public static Caller caller() {
        CallContext context = KEY.get();
        if (context == null) {
            throw new IllegalStateException("this thread handles no call that came through the interceptor");
        }
        context.isTaken = true;
        return context.caller;
    }

    /** Whether the service asked for the caller. */
    boolean isTaken() {
        return isTaken;
    }

    Caller peek() {
        return caller;
    }
}
