// SPDX-License-Identifier: Apache-2.0
package io.varve.it.container;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.varve.it.process.Commands;
import io.varve.it.process.Daemon;
import io.varve.proto.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The chart before Kubernetes' own API server. {@link HelmUpgradeIT} runs its pods. */
@Timeout(600)
class HelmChartIT {
    private static final String CHART =
            ComposeProject.SOURCES.resolve("deploy/helm/varve").toString();
    private static final String SECURE = "security.secret=varve,settings.io\\.threads=3";
    private static final String MQTT = ",mqtt.enabled=true,mqtt.webSocket=true,mqtt.connectionsPerAddress=0"
            + ",mqtt.service.type=LoadBalancer,mqtt.service.annotations.internal=true";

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
    void shouldLeaveThePodsToTheOperatorWithOnDelete() throws IOException {
        assertThat(render("security.open=true,updateStrategy=OnDelete")).doesNotContain("kind: Deployment", "eviction");
    }

    @Test
    void shouldOpenMqttPortsOnlyOnRequest() throws IOException {
        assertThat(render("security.open=true")).doesNotContain("mqtt");
        assertThat(render("security.open=true,mqtt=null"))
                .as("the values of an older chart")
                .doesNotContain("mqtt");
        assertThat(render("security.open=true,mqtt.enabled=true"))
                .contains(
                        ":9092,mqtt:mqtt=0.0.0.0:1883\"", "containerPort: 1883", "name: varve-mqtt", "type: ClusterIP")
                .doesNotContain("mqtt-ws");
        assertThat(render(SECURE + MQTT))
                .contains(
                        "mqtt=0.0.0.0:8883?connections.per.address=0,mqtt-ws:mqtt-ws=0.0.0.0:8084?",
                        "type: LoadBalancer");
    }

    @Test
    void shouldRunTheRolloutPodAsItsValuesSay() throws IOException {
        assertThat(render("security.open=true")).doesNotContain("--allow-downtime", "--admin-file");
        assertThat(render("security.open=true,image.tag=old,rollout.imageTag=new,rollout.allowDowntime=true"))
                .containsOnlyOnce("varve:old")
                .contains("varve:new", "--allow-downtime");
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
                    SECURE + MQTT,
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
