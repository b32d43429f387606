// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.call;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall.Listener;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.varve.broker.security.Caller;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import io.varve.proto.v1.Scope;
import io.varve.transport.ProduceBatch;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;

/**
 * The call of an authenticated client. It is aborted when the login becomes invalid or when the handler throws. From then on, the
 * handler's messages are dropped, and the handler sees a cancellation. <i>Thread-safe.</i>
 */
final class AuthenticatedCall<Q, A> extends SimpleForwardingServerCall<Q, A> {

    private final ObservedCall<Q, A> observed;
    private final boolean needsPermission;
    private final Caller caller;
    private final LongAdder unchecked;
    private final RequestThrottle throttle;
    private boolean closed; // guarded by this
    private volatile boolean aborted;

    AuthenticatedCall(ObservedCall<Q, A> observed, Scope scope, Caller caller, LongAdder unchecked) {
        super(observed);
        this.observed = observed;
        this.needsPermission = scope == Scope.SCOPE_UNSPECIFIED; // With SCOPE_EACH there may be no item to check.
        this.caller = caller;
        this.unchecked = unchecked;
        this.throttle = new RequestThrottle(caller, scope == Scope.SCOPE_OPEN);
    }

    /** Returns the action that stops watching the login. A unary call may finish, because it may be the one that changes the password. */
    Runnable watch() {
        Object connection = getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
        if ("WhoAmI".equals(getMethodDescriptor().getBareMethodName())) {
            caller.renewStreams(connection); // This is how a connection logs in again.
        }
        return getMethodDescriptor().getType() == MethodDescriptor.MethodType.UNARY
                ? () -> {}
                : caller.watchStream(
                        connection,
                        why -> abort(ErrorReasons.toStatus(ErrorReasons.error(
                                ErrorReason.ERROR_REASON_LOGIN_EXPIRED,
                                why,
                                "log in again",
                                Outcome.OUTCOME_INDETERMINATE,
                                Map.of()))));
    }

    private synchronized void abort(StatusRuntimeException why) {
        if (!closed) {
            aborted = true;
            Replies.close(this, why);
        }
    }

    @Override
    public void request(int messages) {
        if (throttle.isMetered()) {
            throttle.whenDue(() -> super.request(messages));
        } else {
            super.request(messages);
        }
    }

    @Override
    public synchronized void sendHeaders(Metadata headers) {
        if (!closed) {
            super.sendHeaders(headers);
        }
    }

    @Override
    public synchronized void sendMessage(A message) {
        if (!closed && needsPermission && !caller.wasChecked()) {
            unchecked.increment();
            abort(Replies.status(new IllegalStateException(
                    getMethodDescriptor().getFullMethodName() + " responds without having checked a permission")));
        }
        if (!closed && throttle.isMetered()) {
            throttle.send(() -> super.sendMessage(message));
        } else if (!closed) {
            super.sendMessage(message);
        }
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
        if (!closed) {
            closed = true;
            super.close(status, trailers);
        }
    }

    Listener<Q> guarding(Listener<Q> handler) {
        return new Guard(handler);
    }

    private final class Guard extends SimpleForwardingServerCallListener<Q> {

        Guard(Listener<Q> handler) {
            super(handler);
        }

        @Override
        public void onMessage(Q message) {
            observed.received(message);
            if (getMethodDescriptor().getType().clientSendsOneMessage() && throttle.isMetered()) {
                Error refusal = throttle.refusal();
                if (refusal != null) {
                    abort(ErrorReasons.toStatus(refusal));
                }
            }
            if (!aborted) {
                runCharged(() -> super.onMessage(message), Caller.REQUEST_OVERHEAD_NANOS);
            } else if (message instanceof ProduceBatch batch) {
                batch.release();
            }
        }

        @Override
        public void onHalfClose() {
            // A unary call is not watched, and its request can arrive long after the headers that authenticated it.
            if (getMethodDescriptor().getType() == MethodDescriptor.MethodType.UNARY && caller.hasExpiredToken()) {
                abort(ErrorReasons.toStatus(ErrorReasons.error(
                        ErrorReason.ERROR_REASON_LOGIN_EXPIRED,
                        "the token expired before the request was complete",
                        "log in again",
                        Outcome.OUTCOME_NOT_APPLIED,
                        Map.of())));
            }
            if (!aborted) {
                runCharged(super::onHalfClose, 0);
            }
        }

        @Override
        public void onReady() {
            if (!aborted) {
                run(super::onReady); // It is not charged, or a call could cause its own refusal.
            }
        }

        @Override
        public void onCancel() {
            observed.end(Status.CANCELLED);
            super.onCancel();
        }

        @Override
        public void onComplete() {
            if (aborted) {
                super.onCancel();
            } else {
                super.onComplete();
            }
        }

        private void runCharged(Runnable handler, long overheadNanos) {
            run(throttle.isMetered() ? () -> throttle.handle(handler, overheadNanos) : handler);
        }

        private void run(Runnable handler) {
            try {
                handler.run();
            } catch (RuntimeException e) {
                abort(Replies.status(e));
            }
        }
    }
}
