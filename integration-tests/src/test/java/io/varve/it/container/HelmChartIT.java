// SPDX-License-Identifier: Apache-2.0
package io.varve.it.container;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.varve.it.process.Commands;
import io.varve.it.process.Daemon;
import io.varve.it.process.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.testcontainers.containers.BindMode;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.Network;
import org.testcontainers.containers.wait.strategy.Wait;
import org.testcontainers.lifecycle.Startables;

/** The chart before Kubernetes' own API server, and its pods as containers. There is no kubelet here. */
@Timeout(600)
class HelmChartIT {
    private static final String CHART =
            ComposeProject.SOURCES.resolve("deploy/helm/varve").toString();
    private static final String DOMAIN = ".varve-nodes.logs.svc.cluster.local";
    private static final String SECURE = "security.secret=varve,settings.io\\.threads=3";

    @TempDir
    private Path directory = Path.of("");

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "nodes=3 | security.secret",
                "security.open=true,security.secret=s | either",
                "security.open=true,nodes=2 | 2 nodes cannot have 3 voters",
                "security.open=true,voters=2 | voters",
                "security.open=true,replicas=5 | replicas"
            })
    void shouldRefuseValuesThatCannotWork(String values, String why) {
        Commands.assumed("helm");
        assertThatThrownBy(() -> render(values)).hasMessageMatching("(?s).* ended with 1: .*" + why + ".*");
    }

    @Test
    void shouldBeValidForTheApiServerUnderItsStrictestRulesForPods() throws Exception {
        int port = Ports.run(3);
        String store = "http://127.0.0.1:" + (port + 1);
        Path key = directory.resolve("key");
        Commands.run(List.of(Commands.assumed("openssl"), "genrsa", "-out", key.toString(), "2048"));
        try (Daemon etcd = Daemon.start(
                        "etcd",
                        "--data-dir=" + directory.resolve("etcd"),
                        "--listen-client-urls=" + store,
                        "--advertise-client-urls=" + store,
                        "--listen-peer-urls=http://127.0.0.1:" + (port + 2));
                Daemon api = Daemon.start(
                        "kube-apiserver",
                        "--etcd-servers=" + store,
                        "--bind-address=127.0.0.1",
                        "--advertise-address=127.0.0.1",
                        "--endpoint-reconciler-type=none",
                        "--secure-port=" + port,
                        "--cert-dir=" + directory,
                        "--token-auth-file=" + Files.writeString(directory.resolve("tokens"), "test,test,1"),
                        "--service-account-issuer=test",
                        "--service-account-key-file=" + key,
                        "--service-account-signing-key-file=" + key,
                        "--service-cluster-ip-range=10.96.0.0/24")) {
            Commands.assumed("kubectl");
            await().atMost(Duration.ofMinutes(3))
                    .pollInterval(Duration.ofSeconds(1))
                    .ignoreExceptions()
                    .until(() -> kubectl(port, "get", "--raw=/readyz").equals("ok"));
            kubectl(port, "create", "namespace", "logs");
            kubectl(port, "label", "namespace", "logs", "pod-security.kubernetes.io/warn=restricted");

            for (String values : List.of(
                    SECURE,
                    "security.open=true,nodes=1,voters=1",
                    SECURE
                            + ",nodes=7,voters=5,antiAffinity=preferred,updateStrategy=OnDelete,storage.className=fast,image.pullSecrets={pull},nodeSelector.disk=ssd,tolerations[0].operator=Exists,podAnnotations.port=7180")) {
                assertThat(validate(port, render(values)))
                        .contains("statefulset.apps/varve", "poddisruptionbudget.policy/varve", "service/varve-nodes")
                        .doesNotContain("PodSecurity");
            }
            assertThatThrownBy(() -> validate(port, render(SECURE).replace("livenessProbe", "livenesProbe")))
                    .hasMessageContaining("unknown field");
        }
    }

    private String validate(int port, String manifests) throws IOException {
        return kubectl(
                port,
                "create",
                "--dry-run=server",
                "--validate=strict",
                "--filename=" + Files.writeString(directory.resolve("all.yaml"), manifests));
    }

    private String kubectl(int port, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                "kubectl",
                "--kubeconfig=/dev/null",
                "--server=https://127.0.0.1:" + port,
                "--token=test",
                "--certificate-authority=" + directory.resolve("apiserver.crt"),
                "--cache-dir=" + directory));
        command.addAll(List.of(arguments));
        return Commands.run(command);
    }

    @Test
    @EnabledIf(value = "io.varve.it.container.ContainerEngine#isThere", disabledReason = ContainerEngine.MISSING)
    void shouldHavePodsThatBecomeASecureCluster() throws Exception {
        Map<String, JsonNode> kinds = new HashMap<>();
        new YAMLMapper()
                .readerFor(JsonNode.class)
                .<JsonNode>readValues(render(SECURE))
                .forEachRemaining(one -> kinds.put(one.path("kind").asText(), one));
        JsonNode container = Objects.requireNonNull(kinds.get("StatefulSet")).at("/spec/template/spec/containers/0");
        mounted(
                "settings/node.yaml",
                Objects.requireNonNull(kinds.get("ConfigMap"))
                        .at("/data/node.yaml")
                        .asText());
        makeSecret();
        ContainerEngine.compose().run("build", "varve-1");

        try (Network network = Network.newNetwork();
                var one = pod(container, 1, network);
                var two = pod(container, 2, network);
                var three = pod(container, 3, network)) {
            Startables.deepStart(one, two, three).join();

            var said = one.execInContainer(
                    "bash",
                    "-ec",
                    "varve cluster health --watch=1s --exit-when-healthy; varve topic create t -r 3; varve config get broker 2; unset VARVE_OWNER;"
                            + " VARVE_PASSWORD='a long password' varve produce t hello --user admin --ca /etc/varve-secret/ca.crt");
            assertThat(said.getExitCode()).as(said.getStderr()).isZero();
            assertThat(said.getStdout()).containsPattern("io.threads +3 ").doesNotContain("UNPROTECTED");
        }
    }

    /** As docs/kubernetes.md has it. */
    private void makeSecret() throws IOException {
        String varve = ComposeProject.SOURCES
                .resolve("distribution/target/varve/bin/varve")
                .toString();
        Commands.run(
                List.of(
                        "bash",
                        "-ec",
                        "cd \"$1\"; \"$0\" cert ca; for n in 1 2 3; do \"$0\" cert node $n --names varve-$n$2,localhost,127.0.0.1; done",
                        varve,
                        directory.toString(),
                        DOMAIN),
                Map.of("VARVE_ARCHIVES", directory.toString()));
        for (int node = 1; node <= 3; node++) {
            for (String kind : List.of(".crt", ".key")) {
                mounted(
                        "secret/node-" + node + kind,
                        Files.readString(directory.resolve("certs/node-" + node + "/tls" + kind)));
            }
        }
        mounted("secret/ca.crt", Files.readString(directory.resolve("certs/ca.crt")));
        mounted("secret/admin", "admin:a long password");
        mounted("secret/token", "a token");
    }

    private void mounted(String name, String text) throws IOException {
        Path file = directory.resolve(name);
        Files.setPosixFilePermissions(
                Files.createDirectories(file.getParent()), PosixFilePermissions.fromString("rwxr-xr-x"));
        Files.setPosixFilePermissions(Files.writeString(file, text), PosixFilePermissions.fromString("r--r--r--"));
    }

    /** What a kubelet makes of the container's description. */
    private GenericContainer<?> pod(JsonNode container, int number, Network network) {
        GenericContainer<?> pod = new GenericContainer<>(ContainerEngine.IMAGE);
        for (JsonNode variable : container.get("env")) {
            String value = switch (variable.at("/valueFrom/fieldRef/fieldPath").asText()) {
                case "metadata.name" -> "varve-" + number;
                case "metadata.labels['apps.kubernetes.io/pod-index']" -> Integer.toString(number);
                default -> variable.get("value").asText().replace("$(POD)", "varve-" + number);
            };
            pod.withEnv(variable.get("name").asText(), value);
        }
        for (JsonNode mount : container.get("volumeMounts")) {
            if (mount.path("readOnly").asBoolean()) {
                pod.withFileSystemBind(
                        directory.resolve(mount.get("name").asText()).toString(),
                        mount.get("mountPath").asText(),
                        BindMode.READ_ONLY);
            }
        }
        String[] command =
                container.get("command").valueStream().map(JsonNode::asText).toArray(String[]::new);
        return pod.withNetwork(network)
                .withNetworkAliases("varve-" + number + DOMAIN)
                .withTmpFs(Map.of("/tmp", "exec"))
                .withCreateContainerCmdModifier(create -> Objects.requireNonNull(
                                create.withEntrypoint(command).getHostConfig())
                        .withReadonlyRootfs(true))
                .waitingFor(Wait.forSuccessfulCommand("/opt/varve/container/health")
                        .withStartupTimeout(Duration.ofMinutes(4)));
    }

    private static String render(String values) throws IOException {
        return Commands.run(List.of(
                Commands.assumed("helm"),
                "template",
                "varve",
                CHART,
                "--namespace=logs",
                "--set=image.repository=varve," + values));
    }
}
