// SPDX-License-Identifier: Apache-2.0
package io.varve.node.peer;

import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.varve.broker.error.Refusals;
import io.varve.proto.ErrorReasons;
import io.varve.proto.internal.v1.ForwardServiceGrpc;
import io.varve.proto.internal.v1.GroupForwardServiceGrpc;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import java.util.List;

/**
 * Answers forwarded client requests until the real services replace it. A node may be elected leader before it has started them,
 * and nodes of earlier releases pass gRPC's UNIMPLEMENTED on to the client, which does not retry it.
 */
public final class StartingServices {
    private StartingServices() {}

    /** Returns services that fail every call with a retriable error. */
    public static List<BindableService> of(int nodeId) {
        Error starting = Refusals.of(
                ErrorReason.ERROR_REASON_NETWORK_EXCEPTION, "node " + nodeId + " is still starting", "try again soon");
        return List.of(
                failing(ForwardServiceGrpc.getServiceDescriptor(), starting),
                failing(GroupForwardServiceGrpc.getServiceDescriptor(), starting));
    }

    private static BindableService failing(ServiceDescriptor service, Error error) {
        ServerServiceDefinition.Builder builder = ServerServiceDefinition.builder(service);
        for (MethodDescriptor<?, ?> method : service.getMethods()) {
            builder.addMethod(method, (call, headers) -> {
                throw ErrorReasons.toStatus(error);
            });
        }
        return builder::build;
    }
}
