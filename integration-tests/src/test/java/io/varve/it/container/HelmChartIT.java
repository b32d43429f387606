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
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The chart before Kubernetes' own API server. {@link HelmUpgradeIT} runs its pods. */
@Timeout(600)
@Tag("release")
class HelmChartIT {
    private static final String CHART =
            ComposeProject.SOURCES.resolve("deploy/helm/varve").toString();
    private static final String SECURE = "security.secret=varve,settings.io\\.threads=3";
    private static final String MQTT = ",mqtt.enabled=true,mqtt.webSocket=true,mqtt.connectionsPerAddress=0"
            + ",mqtt.service.type=LoadBalancer,mqtt.service.annotations.internal=true";
    private static final String PLATFORM = ",external.enabled=true,external.domain=example.com,rack.enabled=true"
            + ",certManager.enabled=true,certManager.issuerRef.name=ca,monitoring.serviceMonitor=true,monitoring.prometheusRule=true";
    private static final String OWN_CA = SECURE + ",certManager.enabled=true,certManager.createCa=true";
    private static final String BUCKET = ",remote.url=s3://logs/varve,remote.region=eu-west-1";
    private static final String EXTERNAL = "security.open=true,external.enabled=true";

    private static final Path RELEASED_CHART =
            ComposeProject.SOURCES.resolve("integration-tests/src/test/resources/chart-0.6.0.tgz");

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
                "security.open=true,replicas=5 | replicas",
                "security.open=true,rollout.imageTag=new | imageTag",
                EXTERNAL + ",external.type=null | type",
                "security.open=true,certManager.enabled=true | needs security.secret",
                "security.open=true,rack.enabled=true,settings.node.rack=a | either rack.enabled or node.rack",
                "security.open=true,remote.url=s3://b | needs remote.region",
                "security.open=true,remote.url=s3://b,remote.claimName=c | either remote.url or remote.claimName",
                "security.open=true,remote.credentialsSecret=s | need remote.url",
                EXTERNAL + ",external.hosts={a,b} | 2 hosts for 3 nodes",
                EXTERNAL + ",external.hosts={a,b,c:9092} | hosts/2",
                EXTERNAL + ",external.hosts={a,b,c},external.domain=d | either external.hosts or external.domain",
                EXTERNAL + ",external.nodePorts.grpc=31100 | needs external.type=NodePort",
                EXTERNAL
                        + ",external.type=NodePort,external.nodePorts.grpc=31100,external.nodePorts.kafka=31103 | more than 3 apart",
                SECURE + ",certManager.createCa=true | needs certManager.enabled",
                SECURE + PLATFORM + ",certManager.createCa=true | replaces certManager.issuerRef",
                SECURE + PLATFORM + ",external.domain= | discovered later"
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
    void shouldOpenTheHttpApiOnlyOnRequest() throws IOException {
        assertThat(render("security.open=true")).doesNotContain("8082");
        assertThat(render(SECURE + ",httpApi.enabled=true,httpApi.hosts[0]=logs.example.com"))
                .contains(
                        ",http-api:http=0.0.0.0:8082\"",
                        ".svc.cluster.local,logs.example.com\"",
                        "port: 8082, targetPort: http-api}");
    }

    @Test
    void shouldOpenTheSchemaRegistrysPortOnlyOnRequest() throws IOException {
        assertThat(render("security.open=true")).doesNotContain("8081");
        assertThat(render(SECURE + ",mqtt.enabled=true,schemaRegistry.enabled=true"))
                .contains(
                        ":8883,schemas:schema-registry=0.0.0.0:8081\"",
                        "{name: schemas, containerPort: 8081}",
                        "{name: schemas, port: 8081, targetPort: schemas}");
    }

    @Test
    void shouldRunTheRolloutPodAsItsValuesSay() throws IOException {
        assertThat(render("security.open=true")).doesNotContain("--allow-downtime", "--admin-file");
        assertThat(render("security.open=true,rollout.allowDowntime=true")).contains("--allow-downtime");
    }

    @Test
    void shouldHaveTheSameAlertsAsPrometheusWithoutKubernetes() {
        assertThat(Path.of(CHART, "files/alarms.yaml"))
                .as("run: cp deploy/prometheus/alarms.yaml deploy/helm/varve/files")
                .hasSameTextualContentAs(ComposeProject.SOURCES.resolve("deploy/prometheus/alarms.yaml"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "external.domain=example.com | varve-2.example.com:7171 | varve-2.example.com:9092",
                "external.hosts={a,2001:db8::2,c} | [2001:db8::2]:7171 | [2001:db8::2]:9092",
                "external.hosts={a,b,c},external.type=NodePort,external.nodePorts.grpc=31100,external.nodePorts.kafka=31200 | b:31102 | b:31202"
            })
    void shouldAdvertiseGivenAddressesWithoutAskingTheApiServer(String values, String grpc, String kafka)
            throws IOException {
        String manifests = render(EXTERNAL + "," + values);
        String script = manifests.substring(manifests.indexOf("- |\n") + 4, manifests.indexOf("exec /opt/varve"));

        assertThat(manifests).doesNotContain("initContainers", "varve-discover");
        assertThat(Commands.run(
                        List.of("bash", "-ec", script + "printf %s \"$VARVE_NODE_LISTENERS\""),
                        Map.of("POD", "varve-2", "VARVE_NODE_NODE_ID", "2")))
                .isEqualTo(",external=0.0.0.0:7174@" + grpc + ",kafka-external:kafka=0.0.0.0:9094@" + kafka);
    }

    @Test
    void shouldGrantOnlyThePermissionsThatDiscoveryNeeds() throws IOException {
        assertThat(render(EXTERNAL)).contains("resources: [services]").doesNotContain("ClusterRole");
        assertThat(render("security.open=true,rack.enabled=true"))
                .contains("resources: [nodes]")
                .doesNotContain("resources: [services]");
    }

    @Test
    void shouldMountTheSourceFilesOfMirrorLinksOnlyIfASecretIsNamed() throws IOException {
        assertThat(render(SECURE + ",mirror.sourcesSecret=sources"))
                .contains(
                        "{name: VARVE_NODE_MIRROR_SOURCES_DIR, value: /etc/varve-mirror}",
                        "mountPath: /etc/varve-mirror",
                        "secretName: \"sources\"");
        assertThat(render(SECURE)).doesNotContain("varve-mirror");
    }

    @Test
    void shouldGiveTheNodesARemoteStoreOnlyOnRequest() throws IOException {
        assertThat(render(SECURE)).doesNotContain("REMOTE");
        assertThat(render(SECURE + BUCKET + ",remote.endpoint=https://s3.example.com,remote.credentialsSecret=keys"))
                .contains(
                        "VARVE_NODE_REMOTE_URL, value: \"s3://logs/varve\"",
                        "VARVE_NODE_REMOTE_S3_ENDPOINT, value: \"https://s3.example.com\"",
                        "{secretKeyRef: {name: \"keys\", key: AWS_SECRET_ACCESS_KEY}}")
                .doesNotContain("S3_CREDENTIALS");
        assertThat(render(EXTERNAL + BUCKET + ",remote.serviceAccountName=irsa"))
                .contains(
                        "S3_CREDENTIALS, value: aws",
                        "serviceAccountName: \"irsa\"",
                        "\"kind\":\"ServiceAccount\",\"name\":\"irsa\"");
        assertThat(render(SECURE + ",remote.claimName=shared"))
                .contains("file:///var/lib/varve-remote", "mountPath: /var/lib/varve-remote", "claimName: \"shared\"");
    }

    @Test
    void shouldMountFurtherSecretsForSettingsThatNameAFile() throws IOException {
        assertThat(render(SECURE + ",extraSecrets={sso},settings.oidc\\.issuer=https://id.example.com"))
                .contains(
                        "oidc.issuer: https://id.example.com",
                        "mountPath: /etc/varve-secrets/sso",
                        "secretName: \"sso\"");
    }

    @Test
    void shouldLeaveAllIdsToOpenShiftOnlyOnRequest() throws IOException {
        assertThat(render(SECURE + PLATFORM + ",openShift=true"))
                .doesNotContain("runAsUser", "runAsGroup", "fsGroup:")
                .contains("runAsNonRoot: true");
        assertThat(render(SECURE + ",openShift=null", "--api-versions=security.openshift.io/v1")
                        .lines()
                        .filter(line -> line.matches(" *(runAsUser|runAsGroup|fsGroup): 7171")))
                .as("the nodes, the rollout and the hook of an existing installation")
                .hasSize(9);
    }

    @Test
    void shouldCreateACaThatKeepsItsKey() throws IOException {
        String manifests = render(OWN_CA);
        assertThat(resource(manifests, "Certificate", "varve-ca"))
                .contains("isCA: true", "secretName: varve-ca", "name: varve-ca-signer", "rotationPolicy: Never");
        assertThat(resource(manifests, "Issuer", "varve-ca-signer")).contains("selfSigned");
        assertThat(resource(manifests, "Issuer", "varve-ca")).contains("\"secretName\":\"varve-ca\"");
        assertThat(resource(manifests, "Certificate", "varve-3")).contains("\"name\":\"varve-ca\"");
    }

    @Test
    void shouldLetArgoCdCheckTheScaleAfterTheAccountAndBeforeAllElse() throws IOException {
        String manifests = render(OWN_CA);
        assertThat(resource(manifests, "Job", "varve-scale"))
                .contains("argocd.argoproj.io/hook: Sync", "sync-wave: \"-1\"", "optional: true");
        for (String kind : List.of("ServiceAccount", "Role", "RoleBinding")) {
            assertThat(resource(manifests, kind, "varve-rollout")).contains("sync-wave: \"-2\"");
        }
        assertThat(manifests.lines().filter(line -> line.contains("sync-wave"))).hasSize(4);
    }

    @Test
    void shouldRenderTheSameForEverySync() throws IOException {
        assertThat(render(SECURE + MQTT + PLATFORM)).isEqualTo(render(SECURE + MQTT + PLATFORM, "--is-upgrade"));
    }

    @Test
    void shouldBeValidForTheApiServerAndUpgradeTheReleasedChart() throws Exception {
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
            kubectl(port, "create", "--filename=" + CustomResources.writeDefinitions(directory));
            kubectl(port, "wait", "--for=condition=Established", "--all", "customresourcedefinitions");

            for (String values : List.of(
                    SECURE + MQTT + PLATFORM + BUCKET + ",remote.credentialsSecret=keys,remote.serviceAccountName=irsa"
                            + ",mirror.sourcesSecret=sources,extraSecrets={sso},extraEnv[0].name=A,certManager.caSecret=ca,external.tlsSecret=public",
                    EXTERNAL + ",external.type=NodePort,external.nodePorts.grpc=31100,external.nodePorts.kafka=31200",
                    OWN_CA + ",openShift=true",
                    "security.open=true,nodes=1,voters=1,remote.claimName=shared,schemaRegistry.enabled=true",
                    SECURE
                            + ",nodes=7,voters=5,antiAffinity=preferred,updateStrategy=OnDelete,storage.className=fast,image.pullSecrets={pull},nodeSelector.disk=ssd,tolerations[0].operator=Exists,podAnnotations.port=7180")) {
                assertThat(validate(port, render(values)))
                        .contains("statefulset.apps/varve", "poddisruptionbudget.policy/varve", "service/varve-nodes")
                        .doesNotContain("PodSecurity");
            }
            assertThatThrownBy(() -> validate(port, render(SECURE).replace("livenessProbe", "livenesProbe")))
                    .hasMessageContaining("unknown field");
            upgradeTheReleasedChart(port);
        }
    }

    private void upgradeTheReleasedChart(int port) throws IOException {
        String values = "--set=image.repository=varve,image.tag=same," + SECURE + MQTT;
        String[] template = {"get", "statefulset/varve", "--namespace=logs", "--output=jsonpath={.spec.template}"};
        helm(port, "install", "varve", RELEASED_CHART.toString(), values);
        String released = kubectl(port, template);

        helm(port, "upgrade", "varve", CHART, "--reuse-values");
        assertThat(kubectl(port, template))
                .as("the chart alone restarts no node")
                .isEqualTo(released);

        helm(port, "upgrade", "varve", CHART, "--reset-then-reuse-values", "--set=" + PLATFORM.substring(1));
        String kinds = "services,certificates,servicemonitors,prometheusrules";
        assertThat(kubectl(port, "get", kinds, "--namespace=logs", "--output=yaml"))
                .contains("name: varve-external", "name: varve-3-external", "varve-3.example.com", "varve:node:3")
                .contains("name: varve-1-tls", "interval: 15s", "alert: VarvePartitionsOffline", "{{ $value }}");

        helm(port, "rollback", "varve", "1", "--no-hooks");
        helm(port, "upgrade", "varve", CHART, values + PLATFORM);
        assertThat(kubectl(port, template)).contains("--rack-label=topology.kubernetes.io/zone", "kafka-external");

        // An installation that adopts existing nodes is no upgrade to Helm.
        kubectl(port, "delete", "secrets", "--selector=owner=helm", "--namespace=logs");
        assertThat(helm(port, "install", "varve", CHART, values + ",nodes=1,voters=1", "--dry-run=server"))
                .contains("helm.sh/hook: pre-install,");
    }

    private String helm(int port, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                "helm",
                "--kubeconfig=/dev/null",
                "--kube-apiserver=https://127.0.0.1:" + port,
                "--kube-token=test",
                "--kube-ca-file=" + directory.resolve("apiserver.crt"),
                "--namespace=logs"));
        command.addAll(List.of(arguments));
        return Commands.run(command, Map.of("HOME", directory.toString()));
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

    private static String render(String values, String... options) throws IOException {
        List<String> command = new ArrayList<>(List.of(Commands.assumed("helm"), "template", "varve", CHART));
        command.addAll(List.of("--namespace=logs", "--set=image.repository=varve," + values));
        command.addAll(List.of(options));
        return Commands.run(command);
    }

    private static String resource(String manifests, String kind, String name) {
        return Stream.of(manifests.split("\n---\n"))
                .filter(one -> one.contains("\nkind: " + kind + "\nmetadata:\n  name: " + name + "\n"))
                .findFirst()
                .orElseThrow();
    }
}
