// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.client.Credentials;
import io.varve.client.Secret;
import io.varve.client.Tls;
import io.varve.client.VarveClient;
import io.varve.it.history.Finding;
import io.varve.it.load.KafkaLogin;
import io.varve.it.load.MixedGroups;
import io.varve.it.load.SteadyLoad;
import io.varve.it.process.ClusterProcesses;
import io.varve.proto.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Three nodes under load, with groups and Kafka's clients, are secured by the steps of docs/security.md, get a new authority, and are
 * opened again; a node is killed in each step. Exit code 1 when a promise was broken, or a client saw an error. Started by
 * {@code dev/failover-run security}. Confined to one thread.
 */
public final class SecuringRun {

    private static final SteadyLoad.Settings LOAD = new SteadyLoad.Settings(2, Runs.rate(500), 500);
    private static final Duration DEADLINE = Duration.ofMinutes(2);
    private static final String PASSWORD = "of this run";

    private final ClusterProcesses nodes;
    private final Path directory;
    private final Random random;
    private final int portBase = Ports.run(3 * LoadedCluster.NODES);
    private final long beganNanos = System.nanoTime();
    private final List<LoadedCluster> generations = new ArrayList<>();
    private @Nullable MixedGroups groups;
    private int broken;

    private SecuringRun(ClusterProcesses nodes, Path directory, long seed) {
        this.nodes = nodes;
        this.directory = directory;
        this.random = new Random(seed);
    }

    public static void main(String[] args) throws IOException {
        long seed = Runs.seed(args, 0);
        System.out.println("seed " + seed);
        Path directory = Files.createTempDirectory("varve-securing-");
        boolean kept = false;
        try (ClusterProcesses nodes = ClusterProcesses.format(directory, LoadedCluster.NODES)) {
            kept = new SecuringRun(nodes, directory, seed).run();
        } catch (IOException | RuntimeException | AssertionError e) {
            e.printStackTrace(System.out);
        }
        Runs.exit(directory, kept);
    }

    private boolean run() throws IOException {
        nodes.ids().forEach(id -> nodes.configure(id, "listeners", openListeners(id)));
        moveClients(false);
        secure();
        changeAuthority();
        restartAll("on", "mixed", this::bothListeners);
        asOwner("acl mode off");
        moveClients(false);
        step("rules are off, clients are back at the open listeners");
        restartAll("open", "plain", this::openListeners);
        judgeClients();
        nodes.stopAll();
        for (LoadedCluster generation : generations) {
            for (Finding finding : generation.compareReplicas()) {
                broken++;
                System.out.println(finding);
            }
        }
        return broken == 0;
    }

    private void secure() throws IOException {
        varve("cert ca --dir " + directory.resolve("old"));
        varve("cert ca --dir " + directory.resolve("new"));
        Files.writeString(directory.resolve("clients.crt"), authorities("old", "new"));
        trust("old");
        certify("old");
        awaitStatus("safe to restart with peer.tls: mixed");
        Path password = Files.writeString(directory.resolve("password"), PASSWORD);
        asOwner("user create admin --super --new-password-file " + password);
        asOwner("user create app --new-password-file " + password);
        step("certificates and users");
        restartAll("on", "mixed", this::bothListeners);
        asOwner("acl mode observe");
        asOwner("acl allow app all topic:events-*");
        asOwner("acl allow app read group:events-*");
        asOwner("acl allow app describe cluster");
        step("rules are observed");
        moveClients(true);
        assertThat(asOwner("acl denied")).contains("ANONYMOUS").doesNotContain("app ");
        step("clients have moved");
        asOwner("acl mode enforce");
        step("rules count");
        restartAll("on", "strict", this::secureListeners);
    }

    private void changeAuthority() throws IOException {
        trust("old", "new");
        awaitStatus("no node uses it");
        step("all trust the new authority");
        String before = asOwner("cert status").lines().toList().get(1).strip().split(" +", -1)[2];
        certify("new");
        await().atMost(DEADLINE).until(() -> !asOwner("cert status").contains(before));
        awaitStatus("no node uses it");
        asOwner("cert revoke -y " + before);
        step("all show it, and an old certificate is revoked");
        trust("new");
        awaitStatus("from one CA");
        step("nobody trusts the old one");
    }

    private String address(int id, int which) {
        return "127.0.0.1:" + (portBase + 3 * (id - 1) + which);
    }

    private String addresses(int which) {
        return nodes.ids().stream().map(id -> address(id, which)).collect(Collectors.joining(","));
    }

    private String openListeners(int id) {
        return "public=%s?tls=off&auth=none,kafka:kafka=%s?tls=off&auth=none"
                .formatted(nodes.files(id).bootstrap(), address(id, 0));
    }

    private String secureListeners(int id) {
        return "secure=%s,secure-kafka:kafka=%s".formatted(address(id, 1), address(id, 2));
    }

    private String bothListeners(int id) {
        return secureListeners(id) + "," + openListeners(id);
    }

    /** Programs are started again with other settings; each generation has topics of its own. */
    private void moveClients(boolean secure) throws IOException {
        judgeClients();
        Path ca = directory.resolve("clients.crt");
        VarveClient.Builder way = secure
                ? VarveClient.builder()
                        .bootstrap(addresses(1))
                        .tls(Tls.trust(ca))
                        .credentials(Credentials.scram("app", Secret.of(PASSWORD)))
                : VarveClient.builder().bootstrap(nodes.bootstrap());
        Map<String, Object> kafka = secure
                ? KafkaLogin.scram(addresses(2), ca, "app", PASSWORD)
                : Map.of("bootstrap.servers", addresses(0));
        String topic = "events-" + generations.size();
        generations.add(LoadedCluster.onto(nodes, way, topic, LOAD, random.nextLong()));
        groups = new MixedGroups(clients().client(), kafka, topic + "-groups");
    }

    private LoadedCluster clients() {
        return generations.get(generations.size() - 1);
    }

    private void judgeClients() throws IOException {
        if (groups != null) {
            System.out.println(groups.judge() + " records of Kafka's producer, each read by both groups");
            broken += clients().judgeWhatIsRead().print();
        }
    }

    private String authorities(String... names) throws IOException {
        StringBuilder all = new StringBuilder();
        for (String name : names) {
            all.append(Files.readString(directory.resolve(name).resolve("ca.crt")));
        }
        return all.toString();
    }

    private Path tls(int id) throws IOException {
        return Files.createDirectories(nodes.files(id).dataDirectory().resolve("tls"));
    }

    private void trust(String... names) throws IOException {
        for (int id : nodes.ids()) {
            Files.writeString(tls(id).resolve("ca.crt"), authorities(names));
        }
    }

    private void certify(String authority) throws IOException {
        for (int id : nodes.ids()) {
            varve("cert node " + id + " --names 127.0.0.1 --dir " + directory.resolve(authority));
            for (String file : List.of("tls.crt", "tls.key")) {
                Files.copy(
                        directory.resolve(authority + "/node-" + id + "/" + file),
                        tls(id).resolve(file),
                        StandardCopyOption.REPLACE_EXISTING);
            }
        }
    }

    private void awaitStatus(String words) {
        await().atMost(DEADLINE)
                .untilAsserted(() -> assertThat(asOwner("cert status")).contains(words));
    }

    /** One after the other; one of them by a kill. */
    private void restartAll(String security, String peerTls, IntFunction<String> listeners) throws IOException {
        int killed = anyNode();
        for (int id : List.copyOf(nodes.ids())) {
            nodes.configure(id, "security", security);
            nodes.configure(id, "peer.tls", peerTls);
            nodes.configure(id, "listeners", listeners.apply(id));
            restart(id, id == killed);
        }
        tell("security: " + security + ", peer.tls: " + peerTls);
    }

    private void step(String what) throws IOException {
        if (!Runs.SMOKE) { // Each rolling restart has a kill too.
            restart(anyNode(), true);
        }
        tell(what);
    }

    private int anyNode() {
        return 1 + random.nextInt(LoadedCluster.NODES);
    }

    private void restart(int id, boolean byKill) throws IOException {
        if (byKill) {
            nodes.kill(id);
        } else {
            nodes.stop(id);
        }
        nodes.startAll();
        clients().view().awaitHealthy();
        clients().awaitAcknowledged(LOAD.recordsPerSecond());
    }

    private String asOwner(String line) {
        return varve(line + " --owner " + nodes.files(1).dataDirectory());
    }

    private static String varve(String line) {
        Runs.Output output = Runs.varve("", "", line.split(" ", -1));
        assertThat(output.exitCode()).as("%s: %s", line, output.text()).isZero();
        return output.text().replaceAll("(?m)^waiting for .*\\R", "");
    }

    private void tell(String what) {
        System.out.printf("%5.1f s  %s%n", (System.nanoTime() - beganNanos) / 1e9, what);
    }
}
