// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.messages;

import io.varve.proto.v1.ChangeRoleMembersRequest;
import io.varve.proto.v1.ChangeRoleMembersResponse;
import io.varve.proto.v1.DeleteRoleRequest;
import io.varve.proto.v1.DeleteRoleResponse;
import io.varve.proto.v1.ListRolesRequest;
import io.varve.proto.v1.ListRolesResponse;
import io.varve.proto.v1.RoleServiceGrpc;
import java.util.concurrent.CompletableFuture;

/** The calls of {@code role_service.proto}. <i>Thread-safe.</i> */
public final class RoleMessages {
    private final MessageCalls calls;

    RoleMessages(MessageCalls calls) {
        this.calls = calls;
    }

    public CompletableFuture<ListRolesResponse> list() {
        return calls.question(RoleServiceGrpc.getListRolesMethod(), ListRolesRequest.getDefaultInstance());
    }

    public CompletableFuture<ChangeRoleMembersResponse> changeMembers(ChangeRoleMembersRequest request) {
        return calls.change(RoleServiceGrpc.getChangeRoleMembersMethod(), request);
    }

    public CompletableFuture<DeleteRoleResponse> delete(String name, boolean keepRules) {
        return calls.change(
                RoleServiceGrpc.getDeleteRoleMethod(),
                DeleteRoleRequest.newBuilder()
                        .setName(name)
                        .setKeepRules(keepRules)
                        .build());
    }
}
