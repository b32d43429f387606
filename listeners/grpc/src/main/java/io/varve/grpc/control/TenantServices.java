// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.control;

import io.grpc.BindableService;
import io.varve.broker.Broker;
import io.varve.broker.admin.PartitionCapAdmin;
import io.varve.broker.admin.RoleAdmin;
import io.varve.grpc.call.ServiceBinder;
import io.varve.proto.v1.PartitionCapServiceGrpc;
import io.varve.proto.v1.RoleServiceGrpc;
import java.util.concurrent.Executor;

/** Binds the services for roles and partition caps to their operations in the broker. */
final class TenantServices {
    private TenantServices() {}

    static BindableService roles(Broker broker, Executor replies) {
        RoleAdmin roles = broker.admin().security().roles();
        return new ServiceBinder(RoleServiceGrpc.getServiceDescriptor(), replies)
                .sync(RoleServiceGrpc.getListRolesMethod(), roles::listRoles)
                .async(RoleServiceGrpc.getChangeRoleMembersMethod(), roles::changeRoleMembers)
                .async(RoleServiceGrpc.getDeleteRoleMethod(), roles::deleteRole);
    }

    static BindableService partitionCaps(Broker broker, Executor replies) {
        PartitionCapAdmin caps = broker.admin().security().partitionCaps();
        return new ServiceBinder(PartitionCapServiceGrpc.getServiceDescriptor(), replies)
                .sync(PartitionCapServiceGrpc.getListPartitionCapsMethod(), caps::listPartitionCaps)
                .async(PartitionCapServiceGrpc.getSetPartitionCapMethod(), caps::setPartitionCap)
                .async(PartitionCapServiceGrpc.getRemovePartitionCapMethod(), caps::removePartitionCap);
    }
}
