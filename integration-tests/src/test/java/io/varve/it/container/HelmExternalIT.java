// SPDX-License-Identifier: Apache-2.0
package io.varve.it.container;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;

/**
 * A secure cluster with secrets in cert-manager's form, whose pods discover their racks and external addresses. Its
 * services are load balancers, or node ports with -Dvarve.it.external=NodePort.
 */
@EnabledIf(value = "io.varve.it.container.ContainerEngine#isThere", disabledReason = ContainerEngine.MISSING)
@Timeout(600)
@Tag("release")
class HelmExternalIT {
    private static final String TYPE = System.getProperty("varve.it.external", "LoadBalancer");
    private static final String PASSWORD = "a long password";

    /** The key formats that cert-manager writes: ECDSA and RSA with its default encoding, and PKCS#8. */
    private static final List<String> KEYS = List.of(
            "openssl ecparam -name prime256v1 -genkey -noout",
            "openssl genrsa -traditional 2048",
            "openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256");

    private static final List<Map<String, String>> ADDRESSES = new ArrayList<>();

    @TempDir
    private static Path directory;

    private static ControlPlane kubernetes;
    private static ContainerKubelet kubelet;
    private static OutsideNetwork outside;
    private static Map<String, String> bootstrap;

    @BeforeAll
    @Timeout(900)
    static void install() throws Exception {
        kubernetes = new ControlPlane(directory.resolve("kubernetes"));
        kubernetes.start();
        kubernetes.run("kubectl", "create", "--filename=" + CustomResources.writeDefinitions(directory));
        ContainerEngine.compose().run("build", "varve-1");
        shell("""
                openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ca.key -out ca.crt -subj /CN=ca
                chmod a+r ca.crt
                """);
        createSecret("varve", Map.of("admin", "admin:" + PASSWORD, "token", "a-token"));
        kubernetes.run(
                "helm",
                "install",
                "varve",
                ComposeProject.SOURCES.resolve("deploy/helm/varve").toString(),
                "--set=image.tag=latest,image.repository=" + ContainerEngine.IMAGE,
                "--set=security.secret=varve,resources.limits.memory=768Mi,resources.requests.memory=768Mi",
                "--set=certManager.enabled=true,certManager.issuerRef.name=ca",
                "--set=certManager.extraNames={*." + OutsideNetwork.DOMAIN + "}",
                "--set=rack.enabled=true,external.enabled=true,external.machineAddress=ExternalDNS,external.type="
                        + TYPE);
        for (int node = 1; node <= 3; node++) {
            createSecret("varve-" + node + "-tls", issue(node, node));
            createMachine(node);
        }
        kubelet = new ContainerKubelet(kubernetes, directory.resolve("volumes"), ControlPlane.trusting(ca()));
        outside = new OutsideNetwork(kubernetes);
        String progress = TYPE.equals("LoadBalancer") ? "varve-3-external has no address yet" : "rack: zone-3";
        eventually(() -> assertThat(kubelet.logs("varve-3")).contains(progress));
        for (int node = 1; node <= 3; node++) {
            ADDRESSES.add(outside.expose("varve-" + node + "-external"));
        }
        bootstrap = outside.expose("varve-external");
        eventually(() -> assertThat(kubelet.logs("varve-rollout")).contains("all pods are ready"));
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
    void shouldLetClientsOutsideReachEveryNodeAndSeeItsRack() throws IOException {
        // During an election of the controller, the creation fails with an unknown outcome.
        eventually(() -> fromOutside("varve topic create t --assignment 1:2:3 --if-not-exists"));
        String output = fromOutside("""
                java -XX:TieredStopAtLevel=1 %s %s t /ca.crt
                varve consume t
                """.formatted(OutsideKafkaClient.class.getName(), bootstrap.get("kafka")));

        // Each partition has one replica, so Kafka's producer and the gRPC consumer have connected to every node.
        for (int node = 1; node <= 3; node++) {
            assertThat(output)
                    .contains("node %1$d at %2$s in zone-%1$d"
                            .formatted(node, ADDRESSES.get(node - 1).get("kafka")));
        }
        assertThatThrownBy(() -> fromOutside(": </dev/tcp/varve-1.varve-nodes.logs.svc.cluster.local/7171"))
                .as("a pod's own name")
                .hasMessageMatching("(?s).*(name resolution|not known).*");
    }

    @Test
    void shouldUseARenewedCertificateWithoutARestart() throws Exception {
        kubernetes.call("PATCH", "secrets/varve-1-tls", Map.of("stringData", issue(1, 0x7123456789L)));
        kubelet.refreshSecrets("varve-1");

        eventually(() -> assertThat(kubelet.logs("varve-1")).contains("reloaded the TLS certificates"));
        assertThat(fromOutside("varve cert status -o json")).contains("7123456789");
        assertThat(kubelet.stops()).isEmpty();
    }

    @Test
    void shouldLetOnlyTheInitContainerReadAndOnlyWhatItNeeds() throws Exception {
        String rules =
                kubernetes.run("kubectl", "auth", "can-i", "--list", "--as=system:serviceaccount:logs:varve-discover");

        assertThat(rules.lines()
                        .filter(line -> line.matches("(?!selfsubject)[a-z].*"))
                        .map(line -> line.replaceAll(" +", " ")))
                .containsExactlyInAnyOrder(
                        "nodes [] [] [get]",
                        "services [] [varve-1-external] [get]",
                        "services [] [varve-2-external] [get]",
                        "services [] [varve-3-external] [get]");
        assertThat(kubernetes
                        .get("pods/varve-1")
                        .at("/spec/containers/0/volumeMounts")
                        .toString())
                .doesNotContain("account");
    }

    private static String fromOutside(String script) throws IOException {
        return outside.run(
                ca(),
                "export VARVE_BOOTSTRAP=%s VARVE_USER=admin VARVE_PASSWORD='%s' VARVE_CA=/ca.crt\n%s"
                        .formatted(bootstrap.get("grpc"), PASSWORD, script));
    }

    /** Stands in for cert-manager: returns the secret for the names and usages in the node's Certificate. */
    private static Map<String, String> issue(int node, long serial) throws IOException {
        JsonNode spec = new ObjectMapper()
                .readTree(kubernetes.run(
                        "kubectl", "get", "--raw=/apis/cert-manager.io/v1/namespaces/logs/certificates/varve-" + node))
                .get("spec");
        assertThat(spec.get("secretName").asText()).isEqualTo("varve-" + node + "-tls");
        List<String> names = new ArrayList<>();
        Map.of("dnsNames", "DNS:", "ipAddresses", "IP:", "uris", "URI:")
                .forEach((field, kind) -> spec.get(field).forEach(name -> names.add(kind + name.asText())));
        List<String> usages = spec.get("usages")
                .valueStream()
                .map(JsonNode::asText)
                .filter(usage -> usage.endsWith(" auth"))
                .map(usage -> usage.replace(" auth", "Auth"))
                .toList();
        shell("""
                %s > tls.key
                openssl req -x509 -CA ca.crt -CAkey ca.key -key tls.key -out tls.crt -set_serial %d -subj /CN=%s \\
                  -addext basicConstraints=critical,CA:FALSE -addext 'subjectAltName=%s' -addext extendedKeyUsage=%s
                """.formatted(
                        KEYS.get(node - 1),
                        serial,
                        spec.get("commonName").asText(),
                        String.join(",", names),
                        String.join(",", usages)));
        return Map.of(
                "tls.crt", Files.readString(directory.resolve("tls.crt")),
                "tls.key", Files.readString(directory.resolve("tls.key")),
                "ca.crt", Files.readString(ca()));
    }

    private static void createMachine(int node) throws IOException, InterruptedException {
        String name = "machine-of-varve-" + node;
        Map<String, ?> address = Map.of("type", "ExternalDNS", "address", name + "." + OutsideNetwork.DOMAIN);
        Map<String, ?> metadata = Map.of("name", name, "labels", Map.of("topology.kubernetes.io/zone", "zone-" + node));
        kubernetes.call("POST", "nodes", Map.of("metadata", metadata, "status", Map.of("addresses", List.of(address))));
    }

    private static void createSecret(String name, Map<String, String> files) throws IOException, InterruptedException {
        kubernetes.call("POST", "secrets", Map.of("metadata", Map.of("name", name), "stringData", files));
    }

    private static Path ca() {
        return directory.resolve("ca.crt");
    }

    private static void shell(String script) throws IOException {
        Commands.run(List.of("bash", "-ec", "cd \"$0\"\n" + script, directory.toString()));
    }

    private static void eventually(ThrowingRunnable assertion) throws IOException {
        try {
            await().atMost(Duration.ofMinutes(8))
                    .pollInterval(Duration.ofSeconds(2))
                    .ignoreExceptionsInstanceOf(IOException.class)
                    .untilAsserted(assertion);
        } catch (RuntimeException e) {
            throw new AssertionError(kubelet.lastFailure() + "\n" + kubelet.logs(""), e);
        }
    }
}
