// SPDX-License-Identifier: Apache-2.0
package io.varve.it.container;

import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.varve.it.process.Commands;
import io.varve.proto.Ports;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * Kubernetes' own API server (with RBAC), controller manager and etcd, in a container on a network of its own.
 * {@link ContainerKubelet} runs the pods. <i>Thread-safe.</i>
 */
final class ControlPlane implements AutoCloseable {
    static final String NAMESPACE = "logs";
    /** The name and port of the API server for containers on the network. */
    static final String HOST = "kubernetes";

    static final int PORT = 6443;

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String SERVERS = """
            etcd --data-dir=/tmp/etcd --logger=zap --log-level=error &
            kube-apiserver --etcd-servers=http://127.0.0.1:2379 --advertise-address=127.0.0.1 --endpoint-reconciler-type=none \\
              --tls-cert-file=/k/api.crt --tls-private-key-file=/k/api.key --token-auth-file=/k/tokens --authorization-mode=RBAC \\
              --service-account-issuer=test --service-account-key-file=/k/api.key --service-account-signing-key-file=/k/api.key \\
              --service-cluster-ip-range=10.96.0.0/24 &
            until kube-controller-manager --kubeconfig=/k/config --master=https://127.0.0.1:6443 --leader-elect=false --secure-port=0 \\
              --controllers=statefulset,deployment,replicaset,job,disruption,serviceaccount,garbagecollector,root-ca-cert-publisher \\
              --root-ca-file=/k/api.crt; do sleep 1; done
            """;

    private final String name = "varve-it-" + UUID.randomUUID();
    private final int port = Ports.run(1);
    private final Path directory;
    private final HttpClient http;

    /** Creates keys and a kubeconfig in the directory, and starts nothing yet. */
    ControlPlane(Path directory) throws IOException, GeneralSecurityException {
        this.directory = Files.createDirectories(directory);
        Commands.run(List.of(
                "bash",
                "-ec",
                "cd \"$1\"; \"$0\" req -x509 -newkey rsa:2048 -nodes -keyout api.key -out api.crt -subj /CN=kubernetes"
                        + " -addext subjectAltName=DNS:kubernetes,IP:127.0.0.1",
                Commands.assumed("openssl"),
                directory.toString()));
        Files.writeString(directory.resolve("tokens"), name + ",test,1,system:masters");
        Files.writeString(directory.resolve("config"), """
                apiVersion: v1
                kind: Config
                current-context: test
                contexts: [{name: test, context: {cluster: test, user: test, namespace: %s}}]
                clusters: [{name: test, cluster: {server: "https://127.0.0.1:%d", certificate-authority: api.crt}}]
                users: [{name: test, user: {token: %s}}]
                """.formatted(NAMESPACE, port, name));
        this.http = trusting(certificate());
    }

    void start() throws IOException {
        List<String> run = new ArrayList<>(List.of("docker", "run", "-d", "--name=" + name, "--label=" + name));
        for (String program : List.of("etcd", "kube-apiserver", "kube-controller-manager")) {
            run.add("--volume=" + Path.of(Commands.assumed(program)).toRealPath() + ":/usr/bin/" + program + ":ro");
        }
        run.addAll(List.of("--network=" + name, "--network-alias=" + HOST, "--tmpfs=/tmp"));
        run.addAll(List.of("--publish=127.0.0.1:" + port + ":" + PORT, "--volume=" + directory + ":/k:ro"));
        run.addAll(List.of("--entrypoint=bash", ContainerEngine.baseImage(), "-c", SERVERS));
        Commands.run(List.of("docker", "network", "create", "--label=" + name, name));
        Commands.run(run);
        await().atMost(Duration.ofMinutes(3))
                .pollInterval(Duration.ofSeconds(1))
                .ignoreExceptions()
                .until(() -> run("kubectl", "get", "--raw=/readyz").equals("ok"));
        run("kubectl", "create", "namespace", NAMESPACE);
        run("kubectl", "label", "namespace", NAMESPACE, "pod-security.kubernetes.io/enforce=restricted");
    }

    /** The name of the network, and the label of everything that {@link #close} removes. */
    String name() {
        return name;
    }

    Path certificate() {
        return directory.resolve("api.crt");
    }

    /** Runs helm or kubectl against this control plane and no other. */
    String run(String program, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(Commands.assumed(program)));
        command.add("--kubeconfig=" + directory.resolve("config"));
        command.addAll(List.of(arguments));
        return Commands.run(command, Map.of("HOME", directory.toString()));
    }

    /** Calls the core API for the namespace or for Kubernetes nodes, where starting kubectl would be too slow. */
    JsonNode call(String method, String path, Object body) throws IOException, InterruptedException {
        String scope = path.startsWith("nodes") ? "" : "namespaces/" + NAMESPACE + "/";
        HttpResponse<String> response = http.send(
                HttpRequest.newBuilder(URI.create("https://127.0.0.1:%d/api/v1/%s%s".formatted(port, scope, path)))
                        .header("Authorization", "Bearer " + name)
                        .header(
                                "Content-Type",
                                method.equals("PATCH") ? "application/strategic-merge-patch+json" : "application/json")
                        .method(
                                method,
                                method.equals("GET")
                                        ? HttpRequest.BodyPublishers.noBody()
                                        : HttpRequest.BodyPublishers.ofString(JSON.writeValueAsString(body)))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() / 100 != 2) {
            throw new IOException(method + " " + path + ": " + response.body());
        }
        return JSON.readTree(response.body());
    }

    JsonNode get(String path) throws IOException, InterruptedException {
        return call("GET", path, Map.of());
    }

    static HttpClient trusting(Path ca) throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        try (InputStream in = Files.newInputStream(ca)) {
            store.setCertificateEntry(
                    "ca", CertificateFactory.getInstance("X.509").generateCertificate(in));
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        return HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .sslContext(context)
                .build();
    }

    @Override
    public void close() throws IOException {
        Commands.run(List.of("bash", "-c", """
                docker ps -aq --filter "label=$0" | xargs -r docker rm --force --volumes
                docker volume ls -q --filter "name=$0" | xargs -r docker volume rm
                docker network ls -q --filter "label=$0" | xargs -r docker network rm
                """, name));
    }
}
