// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.grpc.netty.GrpcSslContexts;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.security.PrivateKey;
import java.util.List;
import javax.net.ssl.SSLException;

/** Who encrypts: BoringSSL where Netty's tcnative can be loaded, which costs less (`docs/reference/security.md`), else Java. Stateless. */
final class TlsEngine {

    private static final SslProvider PROVIDER = OpenSsl.isAvailable() ? SslProvider.OPENSSL : SslProvider.JDK;

    private TlsEngine() {}

    static boolean signsWith(PrivateKey key) {
        return PROVIDER == SslProvider.JDK || List.of("RSA", "EC").contains(key.getAlgorithm());
    }

    static SslContext forGrpc(SslContextBuilder builder) {
        return build(GrpcSslContexts.configure(builder, PROVIDER));
    }

    static SslContext build(SslContextBuilder builder) {
        try {
            return builder.sslProvider(PROVIDER).protocols("TLSv1.3", "TLSv1.2").build();
        } catch (SSLException e) {
            throw new IllegalStateException("this JVM does not support TLS", e);
        }
    }
}
