// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.OptionalInt;
import javax.net.ssl.SSLSession;

/** Knows by its certificate which node calls, where nodes speak TLS. *Thread-safe.* */
public final class CertifiedNode implements ServerInterceptor {
    private static final Context.Key<OptionalInt> CALLING = Context.keyWithDefault("varve-node", OptionalInt.empty());

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        SSLSession session = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
        return session == null
                ? next.startCall(call, headers)
                : Contexts.interceptCall(Context.current().withValue(CALLING, node(session)), call, headers, next);
    }

    private static OptionalInt node(SSLSession session) {
        return CertificateNames.of(ClientCertificates.shown(session).get(0)).node();
    }

    /** Ends the present call if its certificate is that of another node than it says to be. Without TLS everybody is believed. */
    public static void require(int claimed) {
        OptionalInt calling = CALLING.get();
        if (calling.isPresent() && calling.getAsInt() != claimed) {
            throw Status.PERMISSION_DENIED
                    .withDescription("node " + calling.getAsInt() + " claims to be node " + claimed)
                    .asRuntimeException();
        }
    }
}
