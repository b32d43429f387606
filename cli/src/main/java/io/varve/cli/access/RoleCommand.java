// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.access;

import static io.varve.proto.v1.RoleServiceGrpc.getChangeRoleMembersMethod;
import static io.varve.proto.v1.RoleServiceGrpc.getDeleteRoleMethod;
import static io.varve.proto.v1.RoleServiceGrpc.getListRolesMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.ClientCommand;
import io.varve.cli.CommandFailure;
import io.varve.cli.Confirmation;
import io.varve.cli.ExitStatus;
import io.varve.cli.ParentCommand;
import io.varve.cli.ReportCommand;
import io.varve.cli.Table;
import io.varve.proto.AclWords;
import io.varve.proto.v1.ChangeRoleMembersRequest;
import io.varve.proto.v1.DeleteRoleRequest;
import io.varve.proto.v1.ListRolesResponse;
import io.varve.proto.v1.RoleListing;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "role",
        aliases = "roles",
        description = "Manage roles, which give ACLs to users and groups.",
        subcommands = {
            RoleCommand.Add.class,
            RoleCommand.Remove.class,
            RoleCommand.ListAll.class,
            RoleCommand.Delete.class
        },
        footer = {
            "",
            "An ACL with the principal Role:NAME applies to the members of that role. A role exists while it has members or"
                    + " ACLs."
        })
public final class RoleCommand extends ParentCommand {
    private static final String ROLE_HELP = "The role's name.";
    private static final String MEMBER_HELP =
            "A user name, a certificate subject such as CN=billing, a token's principal such as"
                    + " oidc:jane, or Group:NAME for every client whose token names that group.";

    /** Returns the role if it exists, and empty also if the caller may not list roles. */
    static Optional<RoleListing> find(AdminCalls calls, String name) {
        return calls
                .fetch(admin -> admin.call(getListRolesMethod())
                        .exceptionally(failure -> ListRolesResponse.getDefaultInstance()))
                .getRolesList()
                .stream()
                .filter(role -> role.getName().equals(name))
                .findFirst();
    }

    private static String words(List<String> members) {
        return members.stream()
                .map(member -> Table.printable(AclWords.shell(AclWords.name(member))))
                .collect(Collectors.joining(" "));
    }

    @Command(
            name = "add",
            description = {
                "Add members to a role, which may be new.",
                "The role's ACLs apply to them at once, also to connected clients."
            },
            footer = {
                "  varve role add analysts ann Group:data-team",
                "  varve acl allow Role:analysts read 'topic:sales-*'"
            })
    static final class Add extends ClientCommand {
        @Parameters(index = "0", paramLabel = "ROLE", description = ROLE_HELP)
        private String role = "";

        @Parameters(index = "1..*", arity = "1..*", paramLabel = "MEMBER", description = MEMBER_HELP)
        private List<String> members = List.of();

        @Override
        protected int run() {
            String name = AclInput.role(role);
            AdminCalls calls = connect();
            AclInput input = AclInput.of(calls);
            List<String> added = members.stream().map(input::member).distinct().toList();
            var request = ChangeRoleMembersRequest.newBuilder()
                    .setName(name)
                    .addAllAdded(added)
                    .build();
            RoleListing changed =
                    calls.call(getChangeRoleMembersMethod(), request).getRole();
            println("added to the role " + name + ": " + words(added));
            input.printNotes(console());
            if (changed.getAclCount() == 0) {
                note("the role has no ACLs yet; add one with varve acl allow " + AclWords.ROLE + name
                        + " OPERATION RESOURCE");
            }
            return ExitStatus.OK.code();
        }
    }

    @Command(
            name = "remove",
            description = {
                "Remove members from a role.",
                "The role's ACLs stop applying to them at once, also to connected clients."
            },
            footer = {"  varve role remove analysts ann"})
    static final class Remove extends ClientCommand {
        @Parameters(index = "0", paramLabel = "ROLE", description = ROLE_HELP)
        private String role = "";

        @Parameters(
                index = "1..*",
                arity = "1..*",
                paramLabel = "MEMBER",
                description = "A member, as varve role list prints it.")
        private List<String> members = List.of();

        @Override
        protected int run() {
            needs.cluster("alter");
            String name = AclInput.role(role);
            AdminCalls calls = connect();
            List<String> stored = calls.call(getListRolesMethod()).getRolesList().stream()
                    .filter(one -> one.getName().equals(name))
                    .flatMap(one -> one.getMembersList().stream())
                    .toList();
            AclInput input = AclInput.of(calls);
            List<String> removed = members.stream()
                    .map(member -> stored(input, stored, name, member))
                    .distinct()
                    .toList();
            var request = ChangeRoleMembersRequest.newBuilder()
                    .setName(name)
                    .addAllRemoved(removed)
                    .build();
            calls.call(getChangeRoleMembersMethod(), request);
            println("removed from the role " + name + ": " + words(removed));
            return ExitStatus.OK.code();
        }

        /** Returns the stored member. Fails if there is none, so that a typo does not look like a successful removal. */
        private static String stored(AclInput input, List<String> stored, String role, String typed) {
            String exact = typed.startsWith(AclWords.GROUP) ? typed : AclSyntax.principal(typed);
            String member = stored.contains(exact) ? exact : input.member(typed);
            if (!stored.contains(member)) {
                throw CommandFailure.notFound(
                        words(List.of(member)) + " is not a member of the role " + role + ", so nothing was removed",
                        "list the members with varve role list");
            }
            return member;
        }
    }

    @Command(
            name = "list",
            aliases = "ls",
            description = "List all roles and their members.",
            footer = {"  varve role list"})
    static final class ListAll extends ReportCommand {
        @Override
        protected int run() {
            ListRolesResponse all = connect().call(getListRolesMethod());
            Table table = new Table("ROLE", ">ACLS", "MEMBERS");
            for (RoleListing role : all.getRolesList()) {
                table.row(
                        Table.printable(role.getName()),
                        role.getAclCount(),
                        Table.orDash(words(role.getMembersList())));
            }
            print(all, table::render);
            return ExitStatus.OK.code();
        }
    }

    @Command(
            name = "delete",
            description = "Delete a role and its ACLs.",
            footer = {"  varve role delete analysts", "  varve role delete analysts --keep-rules -y"})
    static final class Delete extends ClientCommand {
        @Mixin
        private Confirmation confirmation = new Confirmation();

        @Parameters(paramLabel = "ROLE", description = ROLE_HELP)
        private String role = "";

        @Option(names = "--keep-rules", description = "Keep the role's ACLs, and only remove all its members.")
        private boolean keepRules;

        @Override
        protected int run() throws IOException {
            String name = AclInput.role(role);
            String plan = keepRules
                    ? "This removes all members of the role " + name + "."
                    : "This deletes the role " + name + " and its ACLs, including those that deny.";
            if (!confirmation.given(console(), plan)) {
                return declined();
            }
            var request = DeleteRoleRequest.newBuilder().setName(name).setKeepRules(keepRules);
            connect().call(getDeleteRoleMethod(), request.build());
            println((keepRules ? "removed all members of the role " : "deleted the role ") + name);
            return ExitStatus.OK.code();
        }
    }
}
