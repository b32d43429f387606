// SPDX-License-Identifier: Apache-2.0
package io.varve.node.peer;

import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.varve.proto.ErrorReasons;
import io.varve.proto.internal.v1.ForwardServiceGrpc;
import io.varve.proto.internal.v1.GroupForwardServiceGrpc;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import java.util.List;
import java.util.Map;

/**
 * Answers forwarded client requests until the real services replace it. A node may be elected leader before it has started them,
 * and nodes of earlier releases pass gRPC's UNIMPLEMENTED on to the client, which does not retry it.
 */
public final class StartingServices {
    private StartingServices() {}

    /** Returns services that fail every call with a retriable error. */
    public static List<BindableService> of(int nodeId) {
        Error starting = ErrorReasons.error(
                ErrorReason.ERROR_REASON_NETWORK_EXCEPTION,
                "node " + nodeId + " is still starting",
                "try again soon",
                Outcome.OUTCOME_NOT_APPLIED,
                Map.of());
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
