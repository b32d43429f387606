// SPDX-License-Identifier: Apache-2.0
package io.varve.it.container;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import io.varve.it.process.Commands;
import io.varve.it.process.NodeProcess;
import io.varve.proto.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;

/** The secure cluster with every override file, started from the unpacked archive. Each script runs in a new shell, so only {@code .env} has the choice. */
@EnabledIf(value = "io.varve.it.container.ContainerEngine#isThere", disabledReason = ContainerEngine.MISSING)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(900)
@Tag("release")
class ComposeArchiveIT {
    /** Tests that run as root give the secrets to a user who is neither root nor the nodes' user. */
    private static final String UNPACK = """
            tar xzf "$PACKAGES"/varve-*.tar.gz --strip-components 1
            mkdir secrets
            [ "$(id -u)" != 0 ] || chown 1234:1234 secrets
            echo mine >notes.txt
            """;

    private static final String LOG_IN =
            "export VARVE_CA=secrets/ca.crt VARVE_USER=admin VARVE_PASSWORD_FILE=secrets/admin.password; ";

    private final String name = "varve-it-" + UUID.randomUUID();
    private final Map<String, String> variables = new HashMap<>();
    private Path directory = Path.of("");

    @BeforeAll
    @Timeout(1200)
    void start(@TempDir Path temporary) throws IOException {
        directory = temporary;
        variables.putAll(ComposeCluster.environment(Ports.run(ComposeCluster.PORTS)));
        variables.put("VARVE_IMAGE", name);
        variables.put("VARVE_JAVA_OPTS", NodeProcess.C1_ONLY);
        variables.put("VARVE_ARCHIVES", "/nonexistent");
        variables.put("COMPOSE_PROJECT_NAME", name);
        variables.put("COMPOSE", String.join(" ", ContainerEngine.compose().command()));
        variables.put(
                "PACKAGES",
                ComposeProject.SOURCES.resolve("distribution/target/packages").toString());
        bash(UNPACK);
        bash("./compose-features add mqtt");
        bash("./compose-features add secure");
        bash("./compose-features add tiering schemas http");
        bash("$COMPOSE up -d");
        project().awaitHealthy(ComposeCluster.NODES.toArray(String[]::new));
    }

    @AfterAll
    void stop() throws IOException {
        bash("$COMPOSE down --volumes --timeout 0; docker rmi \"$VARVE_IMAGE\"");
    }

    @Test
    void shouldServeTheAdministratorOnTheHostAndInContainers() throws IOException {
        project().varve("varve-2", "topic", "create", "greetings");
        bash(LOG_IN + "bin/varve produce greetings hello -b localhost:$VARVE_PORT_1");

        assertThat(project().varve("varve-3", "consume", "greetings").lines()).containsExactly("hello");
        assertThat(project().varve("varve-1", "acl", "mode")).contains("enforce");
    }

    @Test
    void shouldRequireTlsAndALoginOnEveryListener() throws IOException {
        assertThat(project().varve("varve-1", "config", "get", "broker", "3").lines())
                .filteredOn(line -> line.startsWith("listeners."))
                .hasSize(8)
                .allMatch(line -> line.contains("TLS, with login"));
        assertThatIOException()
                .isThrownBy(() -> bash("bin/varve topic list --ca secrets/ca.crt -b localhost:$VARVE_PORT_1"))
                .withMessageContaining("ended with 5");
        assertThat(status("$VARVE_SCHEMAS_PORT_1/subjects")).isEqualTo("401");
        assertThat(status("$VARVE_HTTP_API_PORT_1/v1/topics/greetings/records")).isEqualTo("401");
        assertThat(status("$VARVE_HTTP_PORT_1/metrics")).isEqualTo("401");
    }

    @Test
    void shouldGiveTheOutputOfTheHttpGuide() throws IOException {
        HttpGuide.follow(
                "https://localhost:$VARVE_HTTP_API_PORT_2",
                "$COMPOSE exec -T varve-1 varve",
                "--cacert secrets/ca.crt -u \"admin:$(cat secrets/admin.password)\"",
                directory,
                variables);
    }

    @Test
    void shouldServeTheConsoleAndMetricsOverTls() throws IOException {
        assertThat(status("$VARVE_HTTP_PORT_2/")).isEqualTo("200");
        assertThat(status("$VARVE_HTTP_PORT_2/metrics -H \"Authorization: Bearer $(cat secrets/metrics.token)\""))
                .isEqualTo("200");
    }

    @Test
    void shouldKeepSecretsFromOtherUsersFromGitAndFromTheImage() throws IOException {
        assertThat(bash("find secrets ! -path secrets/ca.crt -perm /go=rwx -o ! -uid \"$(stat -c %u secrets)\""))
                .isEmpty();
        assertThat(bash("git init -q && git status --porcelain")).doesNotContain("secrets");
        assertThat(bash("$COMPOSE exec -T varve-1 ls /run/secrets/varve")).doesNotContain("ca.key");
        // The first build ran before the secrets existed, but with their directory.
        assertThat(bash("$COMPOSE exec -T varve-1 ls -A /opt/varve").lines())
                .contains("bin")
                .doesNotContain("secrets", ".env", "notes.txt");
    }

    @Test
    void shouldKeepExistingSecretsWhenSecurityIsAddedAgain() throws IOException {
        String checksums = "find secrets -type f -exec sha256sum {} + | sort";
        String before = bash(checksums);

        assertThat(bash("./compose-features add secure")).doesNotContain("created secrets");

        assertThat(bash(checksums)).isEqualTo(before);
    }

    @Test
    void shouldReportANodeThatLostItsFeaturesAndRestoreThemFromEnv() throws IOException {
        bash("$COMPOSE -f docker-compose.yml -f docker-compose.secure.yml -f docker-compose.tiering.yml up -d varve-3");
        project().awaitHealthy("varve-3");
        awaitHealth()
                .untilAsserted(() -> assertThat(health())
                        .contains("node 3 has no mqtt listener", "node 3 has no schema-registry listener"));

        bash("$COMPOSE up -d varve-3");
        project().awaitHealthy("varve-3");

        awaitHealth().untilAsserted(() -> assertThat(health()).doesNotContain("LISTENER_MISSING"));
        awaitHealth()
                .untilAsserted(() -> assertThat(
                                status("$VARVE_SCHEMAS_PORT_3/subjects -u \"admin:$(cat secrets/admin.password)\""))
                        .isEqualTo("200"));
    }

    private static ConditionFactory awaitHealth() {
        return await().atMost(Duration.ofMinutes(2)).ignoreExceptions();
    }

    private String health() throws IOException {
        return project().varve("varve-1", "cluster", "health", "-o", "json");
    }

    /** Returns the HTTP status for a port and a path, which further options of curl may follow. */
    private String status(String request) throws IOException {
        return bash("curl -s -o /dev/null -w '%{http_code}' --noproxy '*' --cacert secrets/ca.crt https://localhost:"
                + request);
    }

    /** Finds the containers by the project's name, so the main file is enough. */
    private ComposeProject project() {
        return new ComposeProject(ContainerEngine.compose().command(), name, Map.copyOf(variables));
    }

    private String bash(String script) throws IOException {
        return Commands.run(List.of("bash", "-ec", "cd \"$0\"\n" + script, directory.toString()), variables);
    }
}
