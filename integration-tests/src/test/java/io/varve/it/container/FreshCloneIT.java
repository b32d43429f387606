// SPDX-License-Identifier: Apache-2.0
package io.varve.it.container;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.it.process.Commands;
import io.varve.it.process.NodeProcess;
import io.varve.proto.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;

/** {@code docker compose up -d} in a checkout in which nothing has been built. */
@EnabledIf(value = "io.varve.it.container.ContainerEngine#isThere", disabledReason = ContainerEngine.MISSING)
@Timeout(1800)
@Tag("release")
class FreshCloneIT {
    /** The base image with this machine's JDK, Maven and local repository, so that the build fetches nothing. */
    private static final String CREATE_BUILDER = """
            mkdir -p files/opt files/root/.m2
            ln -s "$JDK" files/opt/jdk
            ln -s "$("$SOURCES/mvnw" -v | sed -n 's/.*Maven home: *//p')" files/opt/maven
            ln -s "$REPOSITORY" files/root/.m2/repository
            docker create --name "$VARVE_BUILD_IMAGE" "$VARVE_BASE_IMAGE" true
            trap 'docker rm "$VARVE_BUILD_IMAGE"' EXIT
            # Debian's JDK consists partly of links, some of which lead nowhere.
            (cd files && find -L opt root -type f -print0 | tar -ch --null -T -) | docker cp - "$VARVE_BUILD_IMAGE:/"
            docker commit --change 'ENV MAVEN_ARGS=--offline PATH=/opt/jdk/bin:/opt/maven/bin:/usr/sbin:/usr/bin:/sbin:/bin' \\
              --change "LABEL $VARVE_BUILD_IMAGE=true" "$VARVE_BUILD_IMAGE" "$VARVE_BUILD_IMAGE"
            """;

    private static final String CLONE_AND_START = """
            mkdir clone
            git -C "$SOURCES" ls-files -z --cached --others --exclude-standard |
              tar -C "$SOURCES" -c --null --ignore-failed-read -T - | tar -C clone -x
            cd clone
            "$@" up -d
            """;

    @TempDir
    private Path directory = Path.of("");

    @Test
    void shouldBuildAndStartWithNothingButTheEngine() throws IOException {
        String name = "varve-it-" + UUID.randomUUID();
        Map<String, String> variables = new HashMap<>(ComposeCluster.environment(Ports.run(ComposeCluster.PORTS)));
        variables.put("VARVE_IMAGE", name);
        variables.put("VARVE_JAVA_OPTS", NodeProcess.C1_ONLY);
        variables.put("VARVE_BUILD_IMAGE", name + "-builder");
        variables.put("VARVE_BASE_IMAGE", ContainerEngine.baseImage());
        var compose = new ComposeProject(ContainerEngine.compose().command(), name, Map.copyOf(variables));
        variables.put("COMPOSE_PROJECT_NAME", name);
        variables.put("SOURCES", ComposeProject.SOURCES.toString());
        variables.put("JDK", System.getProperty("java.home"));
        variables.put(
                "REPOSITORY",
                System.getProperty("localRepository", System.getProperty("user.home") + "/.m2/repository"));
        try {
            bash(CREATE_BUILDER, variables, List.of());
            bash(CLONE_AND_START, variables, compose.command());

            compose.awaitHealthy(ComposeCluster.NODES.toArray(String[]::new));
            assertThat(compose.run("exec", "-T", "varve-1", "ls", "/", "/opt").lines())
                    .as("the image has the installation and nothing of the build stage")
                    .contains("varve")
                    .doesNotContain("src", "maven", "jdk");
        } finally {
            compose.run("down", "--volumes", "--timeout", "0");
            bash("""
                    docker rmi "$VARVE_IMAGE" "$VARVE_BUILD_IMAGE" || true
                    docker image prune --force --filter "label=$VARVE_BUILD_IMAGE"
                    """, variables, List.of());
        }
    }

    private void bash(String script, Map<String, String> variables, List<String> arguments) throws IOException {
        List<String> command =
                new ArrayList<>(List.of("bash", "-ec", "set -o pipefail; cd \"$0\"\n" + script, directory.toString()));
        command.addAll(arguments);
        Commands.run(command, variables);
    }
}
