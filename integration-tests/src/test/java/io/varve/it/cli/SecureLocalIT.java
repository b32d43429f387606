// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.Ports;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code varve local up --secure}: TLS everywhere, and nobody comes in without the login that it has made. */
@Timeout(300)
@Tag("release")
class SecureLocalIT {
    private static final int DENIED = 5;

    @TempDir
    private Path directory;

    @AfterEach
    void wipe() throws IOException {
        Varve.in(directory).run("local", "down", "--wipe", "-y");
    }

    @Test
    void shouldMakeAClusterThatOnlyItsLoginOpens() throws IOException {
        Varve varve = Varve.in(directory);
        int port = Ports.run(210);
        assertThat(varve.text("local", "up", "--secure", "--port-base", String.valueOf(port)))
                .contains("mqtts://localhost:" + (port + 3), "wss://localhost:" + (port + 4) + "/mqtt")
                .contains("schema.registry.url=https://localhost:" + (port + 5));

        // In this directory every command finds the cluster, and its login.
        varve.ok("topic", "create", "secrets");
        assertNoJvmWarnings(varve);
        assertThat(varve.feed("psst\n".getBytes(UTF_8), "produce", "secrets").exitCode())
                .isZero();
        assertThat(varve.text("consume", "secrets")).contains("psst");
        assertThat(varve.text("user", "whoami")).isEqualTo("admin, a super user\n");
        assertThat(varve.text("cluster", "health")).doesNotContain("UNPROTECTED");

        Varve stranger = varve.with("VARVE_BOOTSTRAP", "localhost:" + port);
        assertThat(stranger.with("VARVE_TIMEOUT", "5s").run("topic", "list").err())
                .contains("speaks TLS");
        Varve.Ended nameless =
                stranger.with("VARVE_CA", ".varve/local/login/ca.crt").run("topic", "list");
        assertThat(nameless.exitCode()).isEqualTo(DENIED);
        assertThat(nameless.err()).contains("SASL_AUTHENTICATION_FAILED", "--user");

        // A key that never travels, and a profile for it.
        varve.ok("cert", "request", "billing", "--dir", "own");
        varve.ok("cert", "sign", "own/tls.csr", "--dir", ".varve/local/login", "-y");
        varve.ok(
                "profile",
                "create",
                "billing",
                "-b",
                "localhost:" + port,
                "--ca",
                ".varve/local/login/ca.crt",
                "--cert",
                ".varve/local/login/client-billing/tls.crt",
                "--key",
                "own/tls.key");
        varve.ok("profile", "use", "billing");
        assertThat(varve.run("consume", "secrets").err()).contains("User:CN=billing may not");
        assertThat(stranger.run("cert", "status", "--profile", "local").text()).contains("from one CA");

        // Whoever reads the disk of any node comes in through that node.
        assertThat(varve.text("user", "list", "--owner", ".varve/local/node-2/data"))
                .contains("admin");
        assertOwnerReachesEveryLeader(varve.with("VARVE_OWNER", ".varve/local/node-2/data"));
    }

    private static void assertOwnerReachesEveryLeader(Varve owner) throws IOException {
        owner.ok("topic", "create", "spread", "-p", "3");
        for (String partition : new String[] {"0", "1", "2"}) {
            owner.ok("produce", "spread", "--partition", partition, "value-" + partition);
        }
        assertThat(owner.text("consume", "spread")).contains("value-0", "value-1", "value-2");
    }

    /** Java warns about native code and Unsafe unless the launcher allows them. */
    private void assertNoJvmWarnings(Varve varve) throws IOException {
        varve.ok("topic", "create", "compressed");
        assertThat(varve.run("produce", "compressed", "-z", "zstd", "value").err())
                .doesNotContain("WARNING");
        assertThat(directory.resolve(".varve/local/node-1/node.log"))
                .content()
                .contains(" ready in ")
                .doesNotContain("WARNING:");
    }
}
