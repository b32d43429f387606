// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.it.process.NodeFiles;
import io.varve.it.process.NodeProcess;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The commands for roles, partition caps and deletion protection, as the manual shows them. */
@Timeout(180)
@Tag("release")
class RolesAndCapsIT {
    @Test
    void shouldManageRolesCapsAndProtectionFromTheCommandLine(@TempDir Path directory) throws IOException {
        NodeFiles files = NodeFiles.in(directory, directory.resolve("data"));
        NodeProcess.format(files);
        try (NodeProcess node = NodeProcess.start(files)) {
            assertThat(node.isAlive()).isTrue();
            Varve varve = Varve.in(directory)
                    .with("VARVE_BOOTSTRAP", files.bootstrap())
                    .inProcess();
            varve.ok("topic", "create", "team-a.ledger");

            assertThat(varve.run("acl", "allow", "role:analysts", "read", "topic:sales-*")
                            .err())
                    .contains("has no members yet");
            varve.ok("role", "add", "analysts", "ann", "Group:data-team");
            assertThat(varve.text("role", "list")).containsPattern("analysts +1 +Group:data-team ann");
            assertThat(varve.text("acl", "test", "oidc:jane", "read", "topic:sales-eu", "--group", "data-team"))
                    .contains("allow Role:analysts read topic:sales-*", "through its member Group:data-team");
            assertThat(varve.run("role", "remove", "analysts", "Ann").err()).contains("nothing was removed");
            varve.ok("role", "remove", "analysts", "ann");
            assertThat(varve.run("acl", "test", "ann", "read", "topic:sales-eu").exitCode())
                    .isEqualTo(5);
            varve.ok("role", "delete", "analysts", "-y");
            assertThat(varve.text("acl", "list")).isEmpty();

            varve.ok("quota", "prefix", "set", "team-a.*", "--partitions", "1");
            assertThat(varve.run("topic", "create", "team-a.more").err()).contains("POLICY_VIOLATION", "its cap is 1");
            assertThat(varve.text("quota", "prefix", "list")).containsPattern("team-a\\. +1 +\\d+ +1");
            varve.ok("quota", "prefix", "remove", "team-a.");
            varve.ok("topic", "create", "team-a.more");

            varve.ok("topic", "alter", "team-a.ledger", "--set", "deletion.protection=true");
            assertThat(varve.run("topic", "delete", "team-a.ledger", "-y").err())
                    .contains("protected from deletion");
            varve.ok("topic", "alter", "team-a.ledger", "--unset", "deletion.protection");
            varve.ok("topic", "delete", "team-a.ledger", "-y");
        }
    }
}
