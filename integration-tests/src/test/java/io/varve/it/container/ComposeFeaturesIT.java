// SPDX-License-Identifier: Apache-2.0
package io.varve.it.container;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.varve.it.process.Commands;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What {@code compose-features} writes to {@code .env}. A script stands in for Docker, so no engine is needed. */
class ComposeFeaturesIT {
    @TempDir
    private Path directory = Path.of("");

    @BeforeEach
    void install() throws IOException {
        Files.copy(
                ComposeProject.SOURCES.resolve("compose-features"),
                directory.resolve("compose-features"),
                StandardCopyOption.COPY_ATTRIBUTES);
        docker("exit 0");
    }

    @Test
    void shouldKeepEarlierFeaturesAndListEachOnce() throws IOException {
        features("add", "mqtt", "four");
        features("add", "monitoring", "schemas", "mqtt");

        assertThat(features()).isEqualTo("features: mqtt, schemas, four, monitoring\n");
        assertThat(Files.readAllLines(env()))
                .containsExactly(
                        "COMPOSE_PATH_SEPARATOR=:",
                        "COMPOSE_FILE=docker-compose.yml:docker-compose.schemas.yml:docker-compose.mqtt.yml",
                        "COMPOSE_PROFILES=four,monitoring");
    }

    @Test
    void shouldRemoveOnlyTheNamedFeatures() throws IOException {
        features("add", "mqtt", "tiering", "schemas", "four");

        assertThat(features("remove", "tiering", "four")).contains("features: mqtt, schemas\n", "varve-4");
        assertThat(env()).content().doesNotContain("tiering", "COMPOSE_PROFILES");
    }

    @Test
    void shouldKeepTheUsersOwnLinesAndLetTheirFilesTakePrecedence() throws IOException {
        Files.writeString(env(), "# Mine\nexport COMPOSE_FILE=\"docker-compose.yml:mine.yml\" # two\nVARVE_MEMORY=2g");

        features("add", "mqtt");

        assertThat(Files.readAllLines(env()))
                .containsExactly(
                        "# Mine",
                        "VARVE_MEMORY=2g",
                        "COMPOSE_PATH_SEPARATOR=:",
                        "COMPOSE_FILE=docker-compose.yml:docker-compose.mqtt.yml:mine.yml");
    }

    @Test
    void shouldReadAListThatWasWrittenForWindows() throws IOException {
        Files.writeString(env(), "COMPOSE_PATH_SEPARATOR=;\r\nCOMPOSE_FILE=docker-compose.yml;mine.yml\r\n");

        features("add", "mqtt");

        assertThat(Files.readAllLines(env()))
                .containsExactly(
                        "COMPOSE_PATH_SEPARATOR=:", "COMPOSE_FILE=docker-compose.yml:docker-compose.mqtt.yml:mine.yml");
    }

    @Test
    void shouldKeepTheOverrideFileThatComposeReadsByDefault() throws IOException {
        Files.createFile(directory.resolve("docker-compose.override.yml"));

        features("add", "mqtt");

        assertThat(env()).content().endsWith(":docker-compose.mqtt.yml:docker-compose.override.yml\n");
    }

    @Test
    void shouldChangeNothingIfOneFeatureIsUnknown() {
        assertThatIOException()
                .isThrownBy(() -> features("add", "mqtt", "tls"))
                .withMessageContaining("'tls' is not a feature; choose from secure, http, mqtt");
        assertThat(env()).doesNotExist();
    }

    @Test
    void shouldRefuseAShellWhoseVariableWouldOverrideTheChoice() {
        assertThatIOException()
                .isThrownBy(() -> features(Map.of("COMPOSE_FILE", "docker-compose.yml"), "add", "secure"))
                .withMessageContaining("run unset COMPOSE_FILE");
    }

    @Test
    void shouldNotChooseSecurityWithoutItsSecrets() throws IOException {
        docker("case $* in *secrets) exit 1 ;; esac");

        assertThatIOException()
                .isThrownBy(() -> features("add", "secure"))
                .withMessageContaining("the secrets could not be created");
        assertThat(env()).doesNotExist();
    }

    private Path env() {
        return directory.resolve(".env");
    }

    private void docker(String script) throws IOException {
        Path docker = Files.writeString(directory.resolve("docker"), "#!/bin/sh\n" + script + "\n");
        Files.setPosixFilePermissions(docker, PosixFilePermissions.fromString("rwx------"));
    }

    private String features(String... arguments) throws IOException {
        return features(Map.of(), arguments);
    }

    private String features(Map<String, String> variables, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                "env",
                "PATH=" + directory + ":" + System.getenv("PATH"),
                directory.resolve("compose-features").toString()));
        command.addAll(List.of(arguments));
        return Commands.run(command, variables);
    }
}
