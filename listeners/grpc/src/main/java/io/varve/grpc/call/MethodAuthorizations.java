// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.call;

import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.varve.broker.security.AccessControl;
import io.varve.broker.security.Caller;
import io.varve.proto.v1.Authorization;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Options;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.Scope;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** What each public method asks of its caller, read from its options and those of its request's fields. <i>Immutable.</i> */
final class MethodAuthorizations {

    private static final String HEALTH = "grpc.health.";

    /** Reflection, which tells programs what there is to call. */
    private static final String STANDARD = "grpc.";

    private static final Need NOTHING = new Need(scoped(Scope.SCOPE_OPEN), new NamedResources(Empty.getDescriptor()));
    private static final Need TO_BE_KNOWN =
            new Need(scoped(Scope.SCOPE_KNOWN), new NamedResources(Empty.getDescriptor()));

    private final Map<String, Need> byMethod = new HashMap<>();

    /** What one method asks. <i>Immutable.</i> */
    record Need(Authorization authorization, NamedResources names) {

        boolean isLeftToHandler() {
            return authorization.getScope() == Scope.SCOPE_EACH;
        }

        boolean isOpen() {
            return authorization.getScope() == Scope.SCOPE_OPEN;
        }

        /** @throws io.grpc.StatusRuntimeException if they may not call it, whatever the request says */
        void checkCall(Caller rights) {
            if (authorization.getScope() == Scope.SCOPE_UNSPECIFIED
                    && authorization.getResource() == Resource.RESOURCE_CLUSTER) {
                rights.require(authorization.getOperation(), Resource.RESOURCE_CLUSTER, AccessControl.CLUSTER);
            }
        }

        /** @throws io.grpc.StatusRuntimeException if they may not do this to something that the request names */
        void checkRequest(Object request, Caller rights) {
            if (request instanceof Message message) {
                names.each(message, (resource, name) -> {
                    Operation operation = resource == authorization.getResource()
                            ? authorization.getOperation()
                            : authorization.getOnTopics();
                    if (operation != Operation.OPERATION_UNSPECIFIED && authorization.getScope() != Scope.SCOPE_EACH) {
                        rights.require(operation, resource, name);
                    }
                });
            }
        }
    }

    /** Throws IllegalStateException for a method that declares nothing, or that names nothing: nobody could say who may call it. */
    MethodAuthorizations(List<ServiceDescriptor> services) {
        for (ServiceDescriptor service : services) {
            for (MethodDescriptor<?, ?> method : service.getMethods()) {
                byMethod.put(method.getFullMethodName(), declared(method));
            }
        }
    }

    /** Empty for a method that is not there. */
    Optional<Need> of(String fullMethodName) {
        if (fullMethodName.startsWith(HEALTH)) {
            return Optional.of(NOTHING);
        }
        return fullMethodName.startsWith(STANDARD)
                ? Optional.of(TO_BE_KNOWN)
                : Optional.ofNullable(byMethod.get(fullMethodName));
    }

    private static Authorization scoped(Scope scope) {
        return Authorization.newBuilder().setScope(scope).build();
    }

    private static Need declared(MethodDescriptor<?, ?> method) {
        if (method.getSchemaDescriptor() instanceof ProtoMethodDescriptorSupplier schema) {
            Authorization authorization =
                    schema.getMethodDescriptor().getOptions().getExtension(Options.authorization);
            NamedResources names =
                    new NamedResources(schema.getMethodDescriptor().getInputType());
            boolean isDecided = authorization.getScope() != Scope.SCOPE_UNSPECIFIED
                    || authorization.getResource() == Resource.RESOURCE_CLUSTER
                    || names.kinds().contains(authorization.getResource());
            if (authorization.getResource() != Resource.RESOURCE_UNSPECIFIED
                    && authorization.getOperation() != Operation.OPERATION_UNSPECIFIED
                    && isDecided) {
                return new Need(authorization, names);
            }
        }
        throw new IllegalStateException(
                "method " + method.getFullMethodName() + " declares no authorization, or names nothing that it is for");
    }
}
