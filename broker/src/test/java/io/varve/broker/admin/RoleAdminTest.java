// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import static io.varve.proto.v1.Operation.OPERATION_ALTER;
import static io.varve.proto.v1.Operation.OPERATION_ALTER_CONFIGS;
import static io.varve.proto.v1.Operation.OPERATION_IDEMPOTENT_WRITE;
import static io.varve.proto.v1.Operation.OPERATION_READ;
import static io.varve.proto.v1.Operation.OPERATION_WRITE;
import static io.varve.proto.v1.Resource.RESOURCE_CLUSTER;
import static io.varve.proto.v1.Resource.RESOURCE_MQTT_TOPIC;
import static io.varve.proto.v1.Resource.RESOURCE_TOPIC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.varve.broker.fixture.TestBroker;
import io.varve.broker.security.AccessControl;
import io.varve.broker.security.Caller;
import io.varve.metadata.access.AclEntry;
import io.varve.metadata.command.CommandBody.ChangeRules;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord;
import io.varve.proto.v1.ChangeRoleMembersRequest;
import io.varve.proto.v1.DeleteRoleRequest;
import io.varve.proto.v1.DeleteUserRequest;
import io.varve.proto.v1.ListRolesRequest;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.RoleListing;
import io.varve.proto.v1.SetUserRequest;
import io.varve.proto.v1.TestAccessRequest;
import io.varve.proto.v1.TestAccessResponse;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RoleAdminTest {
    @AutoClose
    private final TestBroker node = new TestBroker();

    private final SecurityAdmin security = node.broker.admin().security();
    private final RoleAdmin roles = security.roles();
    private final Caller ann = node.security.enforce().user("ann");

    @Test
    void shouldApplyTheAclsOfARoleWhileALoggedInUserIsAMember() {
        acl(true, "Role:ops", OPERATION_WRITE, RESOURCE_TOPIC, "orders");
        assertThat(ann.may(OPERATION_WRITE, RESOURCE_TOPIC, "orders")).isFalse();

        add("ops", "User:ann");
        assertThat(ann.may(OPERATION_WRITE, RESOURCE_TOPIC, "orders")).isTrue();
        assertThat(ann.may(OPERATION_IDEMPOTENT_WRITE, RESOURCE_CLUSTER, AccessControl.CLUSTER))
                .isTrue();
        assertThat(ann.may(OPERATION_READ, RESOURCE_TOPIC, "orders")).isFalse();

        roles.changeRoleMembers(
                        Caller.cluster(),
                        ChangeRoleMembersRequest.newBuilder()
                                .setName("ops")
                                .addRemoved("User:ann")
                                .build())
                .join();
        assertThat(ann.may(OPERATION_WRITE, RESOURCE_TOPIC, "orders")).isFalse();
    }

    @Test
    void shouldLetTheDenyOfARoleOverrideEveryAllowAndAuditIt() {
        acl(true, "User:ann", OPERATION_READ, RESOURCE_TOPIC, "*");
        acl(false, "Role:interns", OPERATION_READ, RESOURCE_TOPIC, "salaries");
        add("interns", "User:ann");

        assertThat(ann.may(OPERATION_READ, RESOURCE_TOPIC, "orders")).isTrue();
        assertThat(ann.may(OPERATION_READ, RESOURCE_TOPIC, "salaries")).isFalse();
        assertThat(node.security.audit)
                .anyMatch(line -> line.contains("\"change\"") && line.contains("role interns: added [User:ann]"))
                .anyMatch(line -> line.contains("\"refused\"") && line.contains("deny Role:interns read"));
    }

    @Test
    void shouldReplaceThePlaceholderOfARolesMqttAclWithTheMember() {
        acl(true, "Role:devices", OPERATION_WRITE, RESOURCE_MQTT_TOPIC, "dev/%u/#");
        acl(false, "Role:devices", OPERATION_WRITE, RESOURCE_MQTT_TOPIC, "dev/+/firmware");
        add("devices", "User:ann");

        assertThat(List.of("dev/ann/t", "dev/bob/t", "dev/devices/t", "dev/ann/firmware"))
                .filteredOn(topic -> ann.mayUseMqtt(OPERATION_WRITE, topic, "c"))
                .containsExactly("dev/ann/t");
    }

    @Test
    void shouldKeepUsersGroupsAndRolesOfOneNameApart() {
        acl(true, "Role:ops", OPERATION_READ, RESOURCE_TOPIC, "orders");
        add("ops", "Group:admins", "User:ann");

        assertThat(test("User:oidc:jane", "staff", "admins").getRoleMember()).isEqualTo("Group:admins");
        assertThat(test("User:ann", "admins").getRoleMember()).isEqualTo("User:ann");
        assertThat(test("User:ann").getRule().getPrincipal()).isEqualTo("Role:ops");
        assertThat(List.of(
                        test("User:admins"),
                        test("User:Group:admins"),
                        test("User:ops"),
                        test("User:Role:ops"),
                        test("User:oidc:ann", "ann", "User:ann", "ops", "Role:ops", "Group:admins")))
                .noneMatch(TestAccessResponse::getAllowed);
    }

    @Test
    void shouldGiveNoPowerThroughARoleThatACallerCouldNotGrantDirectly() {
        acl(true, "Role:admins", Operation.OPERATION_ALL, RESOURCE_CLUSTER, AccessControl.CLUSTER);
        acl(true, "User:ann", OPERATION_ALTER_CONFIGS, RESOURCE_CLUSTER, AccessControl.CLUSTER);
        var join = ChangeRoleMembersRequest.newBuilder()
                .setName("admins")
                .addAdded("User:ann")
                .build();
        assertThatThrownBy(() -> roles.changeRoleMembers(ann, join)).hasMessageContaining("may not alter the cluster");

        add("admins", "User:ann", "User:OWNER");

        assertThat(ann.may(OPERATION_ALTER, RESOURCE_CLUSTER, AccessControl.CLUSTER))
                .isTrue();
        var promotion =
                SetUserRequest.newBuilder().setName("ann").setSuperUser(true).build();
        assertThatThrownBy(() -> security.setUser(ann, promotion).join()).hasMessageContaining("only super users may");
    }

    @Test
    void shouldRemoveADeletedUserFromItsRolesUnlessItsAclsAreKept() {
        node.security.user("bob");
        add("ops", "User:ann", "User:bob", "Group:ann");
        add("solo", "User:ann");

        security.deleteUser(
                        Caller.cluster(),
                        DeleteUserRequest.newBuilder().setName("ann").build())
                .join();
        security.deleteUser(
                        Caller.cluster(),
                        DeleteUserRequest.newBuilder()
                                .setName("bob")
                                .setKeepRules(true)
                                .build())
                .join();

        assertThat(list())
                .singleElement()
                .extracting(RoleListing::getMembersList)
                .isEqualTo(List.of("Group:ann", "User:bob"));
    }

    @Test
    void shouldDeleteARoleWithItsAclsUnlessTheyAreKept() {
        for (String role : List.of("a", "b", "c")) {
            acl(true, "Role:" + role, OPERATION_READ, RESOURCE_TOPIC, "orders");
            add(role, "User:ann");
        }

        roles.deleteRole(
                        Caller.cluster(),
                        DeleteRoleRequest.newBuilder().setName("a").build())
                .join();
        roles.deleteRole(
                        Caller.cluster(),
                        DeleteRoleRequest.newBuilder()
                                .setName("b")
                                .setKeepRules(true)
                                .build())
                .join();

        assertThat(list())
                .extracting(RoleListing::getName, RoleListing::getMembersCount, RoleListing::getAclCount)
                .containsExactly(tuple("b", 0, 1), tuple("c", 1, 1));
        assertThatThrownBy(() -> roles.deleteRole(
                        Caller.cluster(),
                        DeleteRoleRequest.newBuilder().setName("a").build()))
                .hasMessageContaining("does not exist");
    }

    @Test
    void shouldRebuildTheRolesFromTheRecordsOfASnapshot() {
        add("ops", "User:ann");
        MetadataImage rebuilt = MetadataImage.EMPTY;
        for (MetadataRecord record : node.image.get().records()) {
            rebuilt = rebuilt.plus(record);
        }

        assertThat(rebuilt.security()).isEqualTo(node.image.get().security());
        assertThat(rebuilt.security().roles()).containsOnlyKeys("ops");
    }

    @ParameterizedTest
    @CsvSource({
        "a b, User:ann",
        "'', User:ann",
        "ops, ann",
        "ops, Role:other",
        "ops, User:*",
        "ops, Group:",
        "ops, Group:a\tb"
    })
    void shouldRefuseAnInvalidRoleOrMember(String role, String member) {
        assertThatThrownBy(() -> add(role, member)).hasMessageContaining("is not a valid");
        assertThat(node.commands).isEmpty();
    }

    private void add(String role, String... members) {
        var request = ChangeRoleMembersRequest.newBuilder().setName(role).addAllAdded(List.of(members));
        assertThat(roles.changeRoleMembers(Caller.cluster(), request.build())
                        .join()
                        .getRole()
                        .getMembersList())
                .contains(members);
    }

    private void acl(boolean allows, String principal, Operation operation, Resource resource, String name) {
        var acl = new AclEntry(principal, "*", resource, name, false, operation, allows);
        security.aclChanges(Caller.cluster())
                .submit(new ChangeRules(List.of(acl), List.of()))
                .join();
    }

    private List<RoleListing> list() {
        return roles.listRoles(Caller.cluster(), ListRolesRequest.getDefaultInstance())
                .getRolesList();
    }

    private TestAccessResponse test(String principal, String... groups) {
        var request = TestAccessRequest.newBuilder()
                .setPrincipal(principal)
                .addAllGroups(List.of(groups))
                .setOperation(OPERATION_READ)
                .setResource(RESOURCE_TOPIC)
                .setName("orders");
        return security.testAccess(Caller.cluster(), request.build());
    }
}
