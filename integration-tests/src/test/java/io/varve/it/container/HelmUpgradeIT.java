// SPDX-License-Identifier: Apache-2.0
package io.varve.it.container;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.varve.it.container.ContainerKubelet.Stop;
import io.varve.it.process.Commands;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;

/**
 * A secure cluster that was installed with the previous chart is upgraded, by Helm and Kubernetes' own controllers, with
 * its pods as containers. The tests run in order on one cluster. VARVE_PREVIOUS_CHART and VARVE_PREVIOUS_IMAGE name
 * what the cluster begins with; by default these are the chart of 0.6.0 and the image under test.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@EnabledIf(value = "io.varve.it.container.ContainerEngine#isThere", disabledReason = ContainerEngine.MISSING)
@Timeout(900)
@Tag("release")
class HelmUpgradeIT {
    private static final String CHART =
            ComposeProject.SOURCES.resolve("deploy/helm/varve").toString();
    private static final Path PREVIOUS_CHART = ComposeProject.SOURCES.resolve(System.getenv()
            .getOrDefault("VARVE_PREVIOUS_CHART", "integration-tests/src/test/resources/chart-0.6.0.tgz"));

    @TempDir
    private static Path directory;

    private static ControlPlane kubernetes;
    private static ContainerKubelet kubelet;

    @BeforeAll
    @Timeout(900)
    static void installPreviousChart() throws Exception {
        kubernetes = new ControlPlane(directory.resolve("kubernetes"));
        kubernetes.start();
        ContainerEngine.compose().run("build", "varve-1");
        createSecret();
        kubelet = new ContainerKubelet(
                kubernetes, directory.resolve("volumes"), ControlPlane.trusting(directory.resolve("certs/ca.crt")));
        kubernetes.run(
                "helm",
                "install",
                "varve",
                PREVIOUS_CHART.toString(),
                image(System.getenv().getOrDefault("VARVE_PREVIOUS_IMAGE", ContainerEngine.IMAGE + ":latest")),
                "--set=security.secret=varve,minReadySeconds=0");
        awaitReady("varve-1", "varve-2", "varve-3");
        inPod("varve-2", """
                varve cluster health --watch=1s --exit-when-healthy
                varve topic create t -p 3 -r 3
                varve topic alter t --set min.insync.replicas=3
                # The owner's login is valid on this node only, and another node may be the leader.
                unset VARVE_OWNER
                VARVE_PASSWORD='a long password' varve produce t before --user admin --ca /etc/varve-secret/ca.crt
                """);
    }

    @AfterAll
    static void stop() throws IOException {
        if (kubelet != null) {
            kubelet.close();
        }
        if (kubernetes != null) {
            kubernetes.close();
        }
    }

    @Test
    @Order(1)
    void shouldStopNoNodeWhileAnotherIsDown() throws Exception {
        kubelet.breakDown("varve-1");
        eventually(() -> assertThat(isReady("varve-1")).isFalse());

        upgrade(image(ContainerEngine.IMAGE + ":latest"), "--set=settings.io\\.threads=3");

        eventually(() -> assertThat(kubelet.logs("varve-rollout"))
                .contains("replacing varve-1, which is not running", "these pods are not ready: varve-1"));
        Map<String, ?> eviction =
                Map.of("apiVersion", "policy/v1", "kind", "Eviction", "metadata", Map.of("name", "varve-3"));
        assertThatThrownBy(() -> kubernetes.call("POST", "pods/varve-3/eviction", eviction))
                .as("a drain")
                .hasMessageContaining("disruption budget");
        assertThat(kubelet.stops()).isEmpty();
    }

    @Test
    @Order(2)
    void shouldStopNoNodeThatAPartitionNeedsForItsMinimumIsr() throws Exception {
        kubelet.repair("varve-1");

        eventually(() -> assertThat(kubelet.logs("varve-rollout"))
                .contains("partition t:0 would have 2 of the 3 in-sync replicas"));
        assertThat(kubelet.stops()).isEmpty();
        assertThat(kubernetes.run("kubectl", "get", "deployment/varve-rollout"))
                .as("helm upgrade --wait is still waiting")
                .contains("0/1");
    }

    @Test
    @Order(3)
    void shouldReplaceThePodsOneAtATimeOnceThatIsSafe() throws Exception {
        inPod("varve-2", "varve topic alter t --set min.insync.replicas=2");

        kubernetes.run("kubectl", "rollout", "status", "deployment/varve-rollout", "--timeout=8m");

        assertThat(kubelet.stops()).containsExactlyInAnyOrder(new Stop("varve-2", 2), new Stop("varve-3", 2));
        assertThat(inPod("varve-1", """
                        varve cluster health
                        varve config get broker 2
                        unset VARVE_OWNER
                        VARVE_PASSWORD='a long password' varve consume t --user admin --ca /etc/varve-secret/ca.crt
                        """))
                .containsPattern("io.threads +3 ")
                .contains("before")
                .doesNotContain("UNPROTECTED");
    }

    @Test
    @Order(4)
    void shouldRefuseToScaleDownANodeInUseAndStillRollBack() throws Exception {
        assertThatThrownBy(() -> upgrade("--set=nodes=2,voters=1")).hasMessageContaining("pre-upgrade hooks failed");
        assertThat(kubelet.logs("varve-scale")).contains("would stop node 3", "varve broker remove 3");

        kubernetes.run("helm", "rollback", "varve", "2");

        assertThat(kubelet.logs("varve-scale")).contains("from 3 to 3 nodes stops no node");
        assertThat(kubelet.stops()).hasSize(2);
    }

    @Test
    @Order(5)
    void shouldCheckTheScaleInTheStepsOfAnArgoCdSync() throws Exception {
        runArgoCdHook("varve", "security.secret=varve,nodes=2,voters=1", "Failed");
        assertThat(kubelet.logs("varve-scale")).contains("would stop node 3");

        runArgoCdHook("first", "security.secret=absent", "Complete");
        assertThat(kubelet.logs("first-scale")).contains("the StatefulSet first does not exist");
    }

    /** Applies the sync waves below 0 of the rendered chart, but leaves an existing account as it is. */
    private static void runArgoCdHook(String release, String values, String condition) throws IOException {
        List<String> waves =
                release.equals("varve") ? List.of("scale-check") : List.of("rollout-account", "scale-check");
        for (String wave : waves) {
            String manifests = kubernetes.run(
                    "helm",
                    "template",
                    release,
                    CHART,
                    image(ContainerEngine.IMAGE + ":latest"),
                    "--set=" + values,
                    "--show-only=templates/" + wave + ".yaml");
            kubernetes.run(
                    "kubectl", "apply", "--filename=" + Files.writeString(directory.resolve("wave.yaml"), manifests));
        }
        kubernetes.run("kubectl", "wait", "--for=condition=" + condition, "job/" + release + "-scale", "--timeout=4m");
    }

    @Test
    @Order(6)
    void shouldGuardKubectlRolloutRestartToo() throws Exception {
        inPod("varve-1", "varve topic create single --assignment 3");

        kubernetes.run("kubectl", "rollout", "restart", "statefulset/varve");

        eventually(() -> assertThat(kubelet.stops()).hasSizeGreaterThan(2));
        assertThat(kubelet.stops().get(2)).isIn(new Stop("varve-1", 2), new Stop("varve-2", 2));
    }

    private static void upgrade(String... values) throws IOException {
        List<String> arguments = new ArrayList<>(List.of("upgrade", "varve", CHART, "--reset-then-reuse-values"));
        arguments.addAll(List.of(values));
        kubernetes.run("helm", arguments.toArray(String[]::new));
    }

    private static String image(String name) {
        return "--set=image.repository=" + name.replaceFirst(":([^:]+)$", ",image.tag=$1");
    }

    /** As docs/kubernetes.md has it. */
    private static void createSecret() throws IOException {
        Path varve = ComposeProject.SOURCES.resolve("distribution/target/varve/bin/varve");
        Commands.run(
                List.of("bash", "-ec", """
                        cd "$1"
                        "$0" cert ca
                        mkdir secret && cp certs/ca.crt secret
                        for n in 1 2 3; do
                          "$0" cert node $n --names varve-$n.varve-nodes.logs.svc.cluster.local,localhost,127.0.0.1
                          cp certs/node-$n/tls.crt secret/node-$n.crt && cp certs/node-$n/tls.key secret/node-$n.key
                        done
                        echo 'admin:a long password' > secret/admin && echo 'a token' > secret/token
                        """, varve.toString(), directory.toString()),
                Map.of("VARVE_ARCHIVES", directory.toString()));
        kubernetes.run("kubectl", "create", "secret", "generic", "varve", "--from-file=" + directory.resolve("secret"));
    }

    private static String inPod(String pod, String script) throws IOException, InterruptedException {
        return Commands.run(
                List.of("docker", "exec", PodContainer.idOf(kubernetes.get("pods/" + pod)), "bash", "-ec", script));
    }

    private static void awaitReady(String... pods) throws IOException {
        for (String pod : pods) {
            eventually(() -> assertThat(isReady(pod)).as(pod + " is ready").isTrue());
        }
    }

    private static boolean isReady(String pod) throws IOException, InterruptedException {
        return kubernetes
                .get("pods/" + pod)
                .at("/status/containerStatuses/0/ready")
                .asBoolean();
    }

    private static void eventually(ThrowingRunnable assertion) throws IOException {
        try {
            await().atMost(Duration.ofMinutes(8))
                    .pollInterval(Duration.ofSeconds(1))
                    .ignoreExceptionsInstanceOf(IOException.class)
                    .untilAsserted(assertion);
        } catch (RuntimeException e) {
            throw new AssertionError(kubelet.stops() + "\n" + kubelet.lastFailure() + "\n" + kubelet.logs(""), e);
        }
    }
}
