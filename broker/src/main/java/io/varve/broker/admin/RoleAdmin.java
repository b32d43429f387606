// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.security.AuditLog;
import io.varve.broker.security.Caller;
import io.varve.broker.security.ClientText;
import io.varve.metadata.access.AclEntry;
import io.varve.metadata.access.Roles;
import io.varve.metadata.access.SecurityImage;
import io.varve.metadata.command.CommandBody.AlterEntityConfigs;
import io.varve.metadata.command.CommandBody.ChangeRules;
import io.varve.metadata.image.EntityType;
import io.varve.proto.AclProblems;
import io.varve.proto.AclWords;
import io.varve.proto.v1.ChangeRoleMembersRequest;
import io.varve.proto.v1.ChangeRoleMembersResponse;
import io.varve.proto.v1.DeleteRoleRequest;
import io.varve.proto.v1.DeleteRoleResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ListRolesRequest;
import io.varve.proto.v1.ListRolesResponse;
import io.varve.proto.v1.RoleListing;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Manages roles. A change needs ALTER on the cluster, like a change of ACLs, and a role has no power except its ACLs. A caller therefore
 * gains nothing through a role that it could not grant directly. {@link AdminOperations} states the contract.
 */
public final class RoleAdmin {
    private static final int MEMBER_NAME_CHARS_MAX = 255;

    private final AdminContext context;
    private final AuditLog audit;

    RoleAdmin(AdminContext context, AuditLog audit) {
        this.context = context;
        this.audit = audit;
    }

    public ListRolesResponse listRoles(Caller caller, ListRolesRequest request) {
        caller.authorize(request);
        var response = ListRolesResponse.newBuilder();
        roles().values().forEach(response::addRoles);
        return response.build();
    }

    public CompletableFuture<ChangeRoleMembersResponse> changeRoleMembers(
            Caller caller, ChangeRoleMembersRequest request) {
        caller.authorize(request);
        String name = request.getName();
        AclProblems.ofRole(name).ifPresent(cause -> {
            throw AdminErrors.invalid(quoted(name) + " is not a valid role, because " + cause);
        });
        AdminErrors.requireItems("added and removed together", request.getAddedCount() + request.getRemovedCount());
        SortedMap<String, Optional<String>> changes = new TreeMap<>();
        request.getRemovedList().forEach(member -> changes.put(checked(member), Optional.empty()));
        request.getAddedList().forEach(member -> changes.put(checked(member), Optional.of("")));
        String what = "role " + name + ": added " + request.getAddedList() + ", removed " + request.getRemovedList();
        return alter(caller, new AlterEntityConfigs(EntityType.ROLE, name, false, changes), what)
                .thenApplyAsync(
                        done -> ChangeRoleMembersResponse.newBuilder()
                                .setRole(roles().getOrDefault(
                                                name, RoleListing.newBuilder().setName(name)))
                                .build(),
                        context.calls());
    }

    /** The members are removed first, so that the role's allows and denies end at the same moment. */
    public CompletableFuture<DeleteRoleResponse> deleteRole(Caller caller, DeleteRoleRequest request) {
        caller.authorize(request);
        String name = request.getName();
        SecurityImage image = context.image().get().security();
        String principal = AclWords.ROLE + name;
        List<AclEntry> acls = image.rules().stream()
                .filter(acl -> acl.principal().equals(principal))
                .toList();
        if (acls.isEmpty() && !image.roles().containsKey(name)) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_RESOURCE_NOT_FOUND,
                    "role " + quoted(name) + " does not exist",
                    "list the roles with varve role list");
        }
        return alter(
                        caller,
                        new AlterEntityConfigs(EntityType.ROLE, name, true, new TreeMap<>()),
                        "role " + name + ": removed all members")
                .thenCompose(done -> request.getKeepRules() || acls.isEmpty()
                        ? CompletableFuture.<Void>completedFuture(null)
                        : removeAcls(caller, acls))
                .thenApply(done -> DeleteRoleResponse.getDefaultInstance());
    }

    private CompletableFuture<Void> alter(Caller caller, AlterEntityConfigs command, String auditText) {
        return Futures.withBrokerErrors(context.controllerFor(caller).alterEntityConfigs(command))
                .thenRun(() -> audit.changed(caller, auditText));
    }

    private CompletableFuture<Void> removeAcls(Caller caller, List<AclEntry> acls) {
        return Futures.withBrokerErrors(context.controllerFor(caller).change(new ChangeRules(List.of(), acls)))
                .thenRun(() -> audit.changed(caller, "added [], removed " + acls));
    }

    private SortedMap<String, RoleListing.Builder> roles() {
        SecurityImage image = context.image().get().security();
        SortedMap<String, RoleListing.Builder> roles = new TreeMap<>();
        image.roles()
                .forEach((name, configs) ->
                        roles.put(name, RoleListing.newBuilder().setName(name).addAllMembers(Roles.members(configs))));
        for (AclEntry acl : image.rules()) {
            if (acl.principal().startsWith(AclWords.ROLE)) {
                RoleListing.Builder role = roles.computeIfAbsent(
                        acl.principal().substring(AclWords.ROLE.length()),
                        name -> RoleListing.newBuilder().setName(name));
                role.setAclCount(role.getAclCount() + 1);
            }
        }
        return roles;
    }

    private static String checked(String member) {
        String name = member.substring(member.indexOf(':') + 1);
        if (!Roles.isMember(member)) {
            throw invalidMember(member, "write User:NAME or Group:NAME; a role cannot be a member of a role");
        }
        if (name.equals(AclWords.ANY)) {
            throw invalidMember(member, "name one user or group; for all principals, create an ACL for User:*");
        }
        if (name.isBlank()
                || name.length() > MEMBER_NAME_CHARS_MAX
                || name.chars().anyMatch(Character::isISOControl)) {
            throw invalidMember(
                    member, "use a name of 1 to " + MEMBER_NAME_CHARS_MAX + " characters without control characters");
        }
        return member;
    }

    private static BrokerException invalidMember(String member, String hint) {
        return new BrokerException(
                ErrorReason.ERROR_REASON_INVALID_REQUEST, quoted(member) + " is not a valid member of a role", hint);
    }

    private static String quoted(String text) {
        return "\"" + ClientText.escaped(text, MEMBER_NAME_CHARS_MAX) + "\"";
    }
}
