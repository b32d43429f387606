// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.cli.CommandFailure;
import io.varve.proto.AclWords;
import io.varve.proto.v1.AccessRule;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.UserListing;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

class AclInputTest {
    private final AclInput input =
            new AclInput(List.of(user("billing", false), user("cn=ldap", false), user("admin", true)));

    @Test
    void shouldExtendProducingAndConsumingToTheirSubjects() {
        String[] words = "billing --produce a --consume b* --schemas".split(" ");

        assertThat(CommandLine.populateCommand(new AclChange.Allow(), words).acls(input, "billing"))
                .map(acl -> AclSyntax.of(acl).replace("allow billing ", ""))
                .containsExactly(
                        "write topic:a",
                        "read topic:b*",
                        "write subject:a-key",
                        "write subject:a-value",
                        "read subject:a-key",
                        "read subject:a-value",
                        "read subject:b*");
        assertThat(CommandLine.populateCommand(new AclChange.Deny(), words).acls(input, "billing"))
                .map(AclSyntax::of)
                .contains("deny billing write subject:a-key")
                .doesNotContain("deny billing read subject:a-key");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            billing | read  | topic:co.private.*.dev | *       | no topic name contains *
            billing | read  | topic:*.dev            | *       | no topic name contains *
            billing | read  | topic:orders,payments  | *       | A-Z a-z 0-9
            billing | read  | topic:__varve*         | *       | full names only
            billing | write | group:billing          | *       | a group has only the operations read,
            billing | read  | cluster                | *       | a cluster has only the operations create,
            billing | read  | topic:orders           | 0.0.0.0 | no client connects from
            billing | read  | topic:orders           | host-1  | not an IP address
            billing | read  | mqtt:dev/*             | *       | are + and #
            billing | read  | mqtt:dev/#/x           | *       | must be the last level
            billing | read  | mqtt:dev-%u/#          | *       | as whole levels
            billing | read  | mqtt:dev/%U            | *       | in lower case
            billing | read  | mqtt:$share/g/dev      | *       | without $share/GROUP/
            billing | alter | mqtt:dev               | *       | an MQTT topic has only the operations read, write
            app-*   | read  | topic:orders           | *       | never a pattern
            Group:a | read  | topic:orders           | *       | only as a member of a role
            Role:*  | read  | topic:orders           | *       | a role's name has
            """)
    void shouldRefuseADenyThatCanNeverMatch(
            String principal, String operation, String resource, String host, String cause) {
        assertThatThrownBy(() -> input.acl(false, principal, operation, resource, host, false))
                .isInstanceOfSatisfying(
                        CommandFailure.class,
                        failure -> assertThat(failure.message()).contains(cause));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ' user:billing '           | ' Topic: orders-* ' | ::1 | deny billing read topic:orders-* --from 0:0:0:0:0:0:0:1
            'subject=O = Acme, CN = b' | topic:*             | *   | deny CN=b,O=Acme read topic:*
            billing                    | 'MQTT: dev/%u/# '   | *   | deny billing read mqtt:dev/%u/#
            ' role: ops '              | topic:a             | *   | deny Role:ops read topic:a
            User:oidc:jane             | topic:a             | *   | deny oidc:jane read topic:a
            cn=ldap                    | group:a b           | *   | deny cn=ldap read group:a b
            """)
    void shouldCorrectWhatHasOneMeaning(String principal, String resource, String host, String expected) {
        assertThat(AclSyntax.of(input.acl(false, principal, "read", resource, host, false)))
                .isEqualTo(expected);
    }

    @Test
    void shouldAcceptWithANoteWhatCanMatchButProbablyWillNot() {
        input.acl(false, "Billing", "read", "group:co.*.dev", "", false);
        input.acl(false, "admin", "read", "topic:__consumer*", "", false);
        input.acl(true, "billing", "read", "cluster", "", false);

        assertThat(String.join("\n", input.notes()))
                .contains(
                        "no user Billing",
                        "only a final *",
                        "admin is a super user",
                        "internal topics",
                        "grants only describe");
    }

    @Test
    void shouldNotLookForATokensPrincipalAmongTheUsers() {
        input.acl(true, "oidc:jane", "read", "topic:orders", "", false);
        assertThat(input.notes()).isEmpty();

        input.acl(true, "odic:jane", "read", "topic:orders", "", false);
        assertThat(input.notes()).singleElement().asString().contains("oidc.principal.prefix");
    }

    @Test
    void shouldReadTheMembersOfARole() {
        assertThat(List.of("billing", " group: Data Team ", "/O=Acme/CN=b", "oidc:jane"))
                .map(input::member)
                .containsExactly("User:billing", "Group:Data Team", "User:CN=b,O=Acme", "User:oidc:jane");
        for (String typed : List.of("Role:ops", "Group:", "Group:*", "app-*")) {
            assertThatThrownBy(() -> input.member(typed)).as(typed).isInstanceOf(CommandFailure.class);
        }
    }

    @Test
    void shouldFindEveryStoredAclByTheWordsThatListIt() {
        AccessRule plain = AclSyntax.of(false, "billing", "read", "topic:orders*", "", false);
        List<AccessRule> stored = List.of(
                plain,
                plain.toBuilder().setName("orders*").setIsPrefix(false).build(),
                plain.toBuilder().setName("co.*.dev ").build(),
                plain.toBuilder().setPrincipal("User:CN = billing").build(),
                plain.toBuilder().setPrincipal("User:CN=billing").build(),
                plain.toBuilder().setPrincipal("User:User:billing").build(),
                plain.toBuilder().setPrincipal("Role:ops").build(),
                plain.toBuilder().setPrincipal("Role: *").build(),
                plain.toBuilder().setPrincipal("User:Role:ops").build(),
                plain.toBuilder().setPrincipal("User:role:ops").build(),
                plain.toBuilder()
                        .setResource(Resource.RESOURCE_CLUSTER)
                        .setName("prod")
                        .setIsPrefix(false)
                        .build(),
                plain.toBuilder().setHost("0:0:0:0:0:ffff:a00:1").build());

        for (AccessRule acl : stored) {
            List<String> words = AclWords.of(acl);
            String host = words.contains("--from") ? words.get(words.size() - 1) : "";
            AccessRule typed =
                    AclSyntax.of(false, words.get(1), words.get(2), words.get(3), host, words.contains("--literal"));
            assertThat(input.find(stored, typed)).contains(acl);
        }
        assertThat(input.find(stored, AclSyntax.of(false, "/CN=billing", "read", "topic:orders*", "", false)))
                .contains(stored.get(4));
    }

    private static UserListing user(String name, boolean isSuper) {
        return UserListing.newBuilder()
                .setName(name)
                .setSuperUser(isSuper)
                .addMechanisms("SCRAM-SHA-512")
                .build();
    }
}
