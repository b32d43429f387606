// SPDX-License-Identifier: Apache-2.0
package io.varve.node.push;

import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.varve.proto.internal.v1.ExchangeResponse;
import io.varve.proto.internal.v1.PeerServiceGrpc;
import io.varve.transport.ExchangeFrame;
import java.util.function.Supplier;

/** {@code varve.internal.v1.PeerService}. <i>Thread-safe.</i> */
record PeerGrpcService(
        MethodDescriptor<ExchangeFrame, ExchangeResponse> method,
        Supplier<PeerTransport.Inbox> inbox,
        PushSettings settings)
        implements BindableService {

    @Override
    public ServerServiceDefinition bindService() {
        ServiceDescriptor generated = PeerServiceGrpc.getServiceDescriptor();
        ServiceDescriptor service = ServiceDescriptor.newBuilder(generated.getName())
                .setSchemaDescriptor(generated.getSchemaDescriptor())
                .addMethod(method)
                .build();
        return ServerServiceDefinition.builder(service)
                .addMethod(method, (call, headers) -> new InboundCall(call, inbox.get(), settings))
                .build();
    }
}
