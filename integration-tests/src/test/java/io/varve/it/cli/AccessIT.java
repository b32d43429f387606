// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.it.process.NodeFiles;
import io.varve.it.process.NodeProcess;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A running cluster gets users and rules, step by step, as docs/operations/enable-security.md has it. */
@Timeout(400)
@Tag("release")
class AccessIT {
    private static final int DENIED = 5;

    @TempDir
    private Path directory;

    @Test
    void shouldLetInWhoIsAllowedOnceRulesCount() throws IOException {
        NodeFiles files = NodeFiles.in(directory, directory.resolve("data"));
        NodeProcess.format(files);
        try (NodeProcess node = NodeProcess.start(files)) {
            assertThat(node.isAlive()).isTrue();
            Varve anybody = Varve.in(directory).inProcess().with("VARVE_BOOTSTRAP", files.bootstrap());
            Varve owner = Varve.in(directory)
                    .inProcess()
                    .with("VARVE_OWNER", files.dataDirectory().toString());
            anybody.ok("topic", "create", "orders");
            anybody.ok("topic", "create", "payments");

            // Nobody can make themselves an administrator, but whoever reads the disk.
            Varve.Ended refused = anybody.with("VARVE_NEW_PASSWORD", "a").run("user", "create", "mallory", "--super");
            assertThat(refused.exitCode()).isEqualTo(DENIED);
            assertThat(refused.err()).contains("CLUSTER_AUTHORIZATION_FAILED", "--owner");
            owner.with("VARVE_NEW_PASSWORD", "top").ok("user", "create", "admin", "--super");
            Varve admin = anybody.with("VARVE_USER", "admin").with("VARVE_PASSWORD", "top");
            admin.with("VARVE_NEW_PASSWORD", "pw").ok("user", "create", "billing");
            admin.ok("acl", "allow", "billing", "--produce", "orders", "--consume", "orders", "--group", "billing");
            Varve billing = anybody.with("VARVE_USER", "billing").with("VARVE_PASSWORD", "pw");
            assertThat(billing.text("user", "whoami")).isEqualTo("billing\n");

            assertThat(owner.text("user", "whoami", "-b", files.bootstrap())).doesNotContain("OWNER");
            assertThat(admin.run("acl", "deny", "billing", "all", "cluster", "--from", "10.0.0.0/8")
                            .err())
                    .contains("one address");

            // What would be refused is seen before it is.
            admin.ok("acl", "mode", "observe");
            anybody.ok("topic", "describe", "payments");
            assertThat(admin.text("acl", "denied")).contains("ANONYMOUS", "describe", "topic:payments");

            admin.ok("acl", "mode", "enforce");
            assertThat(billing.feed("one\n".getBytes(UTF_8), "produce", "orders")
                            .exitCode())
                    .isZero();
            assertThat(billing.text("consume", "orders")).contains("one");
            assertThat(billing.text("consume", "orders", "--group", "billing", "-n", "1"))
                    .contains("one");
            assertThat(billing.text("topic", "list")).contains("orders").doesNotContain("payments");

            Varve.Ended produced = billing.feed("one\n".getBytes(UTF_8), "produce", "payments");
            assertThat(produced.exitCode()).isEqualTo(DENIED);
            assertThat(produced.err()).contains("User:billing may not", "topic payments", "varve acl allow billing");
            assertThat(billing.run("topic", "delete", "orders", "-y").exitCode())
                    .isEqualTo(DENIED);
            assertThat(billing.run("consume", "orders", "--group", "other", "-n", "1")
                            .exitCode())
                    .isEqualTo(DENIED);
            assertThat(billing.with("VARVE_PASSWORD", "wrong")
                            .run("topic", "list")
                            .err())
                    .contains("SASL_AUTHENTICATION_FAILED", "billing");
            assertThat(anybody.run("acl", "list").exitCode()).isEqualTo(DENIED);

            // A new password counts at once, and the old one no more.
            billing.with("VARVE_NEW_PASSWORD", "new").ok("user", "password");
            assertThat(billing.run("topic", "list").exitCode()).isEqualTo(DENIED);
            billing.with("VARVE_PASSWORD", "new").ok("topic", "list");

            // Locked out: the disk is the way back.
            owner.ok("acl", "deny", "admin", "all", "cluster");
            owner.ok("user", "delete", "admin", "-y");
            assertThat(admin.run("acl", "list").exitCode()).isEqualTo(DENIED);
            owner.ok("acl", "mode", "off");
            anybody.ok("topic", "describe", "payments");
        }
    }
}
