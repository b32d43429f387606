// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslProvider;

/** Configures TLS for Ratis, which has its own shaded gRPC and Netty. Stateless. */
final class RatisTls {

    private RatisTls() {}

    /** Adds TLS to the server parameters. The result must be attached to the server once that runs. */
    static DialedVoters add(RaftTls tls, Parameters parameters) {
        var dialed = new DialedVoters(tls);
        var before = GrpcConfigKeys.Server.servicesCustomizer(parameters);
        GrpcConfigKeys.Server.setServicesCustomizer(
                parameters,
                (builder, types) -> before.customize(builder, types).protocolNegotiator(new RaftNegotiator(tls)));
        if (tls.dials()) {
            GrpcConfigKeys.Server.setTlsConf(
                    parameters,
                    GrpcTlsConfig.newBuilder()
                            .setKeyManager(tls.keys())
                            .setTrustManager(dialed)
                            .setMutualTls(true)
                            .setSslProvider(SslProvider.JDK)
                            .build());
        }
        return dialed;
    }
}
