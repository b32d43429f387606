// SPDX-License-Identifier: Apache-2.0
package io.varve.it.security;

import static io.varve.proto.v1.SecurityServiceGrpc.getChangeRulesMethod;
import static io.varve.proto.v1.SecurityServiceGrpc.getRevokeCertificateMethod;
import static io.varve.proto.v1.SecurityServiceGrpc.getSetUserMethod;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.Credentials;
import io.varve.client.NewTopic;
import io.varve.client.Secret;
import io.varve.client.Tls;
import io.varve.client.VarveClient;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.client.internal.messages.PasswordVerifiers;
import io.varve.it.process.NodeFiles;
import io.varve.it.process.NodeProcess;
import io.varve.proto.Ports;
import io.varve.proto.v1.AccessRule;
import io.varve.proto.v1.ChangeRulesRequest;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.RevokeCertificateRequest;
import io.varve.proto.v1.SetUserRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;

/** A node that was born with {@code security: on}, and its administrator. Confined to one thread. */
final class SecureNode implements AutoCloseable {

    /** In every password and token. */
    static final String CANARY = "c4nary";

    static final String PASSWORD = CANARY + " pässword";
    static final String HTTP_TOKEN = CANARY + "-token";

    final Certificates certificates;
    final NodeFiles files;
    final int peerPort = Ports.run(5);
    final int kafkaPort = peerPort + 1;
    final int kafkaPortInTheClear = peerPort + 2;
    final int mqttPort = peerPort + 3;
    final int mqttWebSocketPort = peerPort + 4;
    final VarveClient admin;
    final AdminMessages security;
    private NodeProcess process;

    SecureNode(Path directory) throws Exception {
        certificates = new Certificates(directory.resolve("ours"));
        NodeFiles open = NodeFiles.in(directory, directory.resolve("data"));
        files = open.with("security", "on")
                .with("log.level", "debug")
                .with("console.actions", "true")
                .with("connections.per.address", 50)
                .with("ssl.principal.mapping.rules", "RULE:^CN=mapped-(.*)$/$1/,DEFAULT")
                .with("peer.bind", "127.0.0.1:" + peerPort)
                .with(
                        "tls.directory",
                        Certificates.link(directory.resolve("tls"), certificates.issue(Certificates.node(1)))
                                .place())
                .with("admin.file", Files.writeString(directory.resolve("admin"), "admin:" + PASSWORD + "\r\n"))
                .with("http.token.file", Files.writeString(directory.resolve("token"), HTTP_TOKEN))
                .with(
                        "listeners",
                        "public=%s,kafka:kafka=127.0.0.1:%d,clear:kafka=127.0.0.1:%d?tls=off"
                                        .formatted(open.bootstrap(), kafkaPort, kafkaPortInTheClear)
                                + ",mqtt:mqtt=127.0.0.1:%d,web:mqtt-ws=127.0.0.1:%d"
                                        .formatted(mqttPort, mqttWebSocketPort));
        NodeProcess.format(files);
        process = NodeProcess.start(files);
        admin = as("admin");
        security = AdminMessages.of(admin);
    }

    NodeProcess process() {
        return process;
    }

    void restart() throws IOException {
        process.kill();
        process = NodeProcess.start(files);
    }

    VarveClient.Builder client() {
        return VarveClient.builder()
                .bootstrap(files.bootstrap())
                .requestTimeout(Duration.ofSeconds(60))
                .tls(Tls.trust(certificates.ca()));
    }

    VarveClient as(String user) {
        return client().credentials(Credentials.scram(user, Secret.of(PASSWORD)))
                .build();
    }

    VarveClient showing(Certificates.Issued own) {
        return client().tls(Tls.fromPem(certificates.ca(), own.certificate(), own.key())
                        .reload())
                .build();
    }

    void password(String user, String password) {
        security.call(
                        getSetUserMethod(),
                        SetUserRequest.newBuilder()
                                .setName(user)
                                .addAllVerifiers(PasswordVerifiers.of(password.toCharArray()))
                                .build())
                .join();
    }

    /** A user who may do everything to a new topic, and to a group, of their own name. */
    void userWithTopic(String name) {
        password(name, PASSWORD);
        topic(name);
        allow(name, "ALL TOPIC " + name, "ALL GROUP " + name);
    }

    void topic(String name) {
        admin.admin().createTopic(NewTopic.of(name, 1, 1)).join();
    }

    /**
     * Returns what takes them back.
     *
     * @param rights such as {@code READ TOPIC orders}, or {@code ALTER CLUSTER}
     */
    Runnable allow(String user, String... rights) {
        List<AccessRule> rules = Arrays.stream(rights)
                .map(right -> right.split(" ", -1))
                .map(words -> AccessRule.newBuilder()
                        .setAllows(true)
                        .setPrincipal("User:" + user)
                        .setOperation(Operation.valueOf("OPERATION_" + words[0]))
                        .setResource(Resource.valueOf("RESOURCE_" + words[1]))
                        .setName(words[1].equals("CLUSTER") ? "kafka-cluster" : words[2])
                        .build())
                .toList();
        security.call(
                        getChangeRulesMethod(),
                        ChangeRulesRequest.newBuilder().addAllAdded(rules).build())
                .join();
        return () -> security.call(
                        getChangeRulesMethod(),
                        ChangeRulesRequest.newBuilder().addAllRemoved(rules).build())
                .join();
    }

    String metrics() throws IOException {
        return process.get("/metrics", "Authorization", "Bearer " + HTTP_TOKEN).body();
    }

    String log() throws IOException {
        return new String(Files.readAllBytes(files.workDirectory().resolve("node.log")), UTF_8);
    }

    static String basic(String user) {
        return "Basic " + Base64.getEncoder().encodeToString((user + ":" + PASSWORD).getBytes(UTF_8));
    }

    void revoke(String serial) {
        security.call(
                        getRevokeCertificateMethod(),
                        RevokeCertificateRequest.newBuilder().setSerial(serial).build())
                .join();
    }

    /** Whatever a test did, no secret has come out, and no call went unchecked. */
    @Override
    public void close() throws IOException {
        try (admin;
                NodeProcess node = process) {
            String metrics = metrics();
            node.stop();
            String ownersWord = files.ownerToken();
            assertThat((log() + metrics)
                            .lines()
                            .filter(line -> line.contains(CANARY)
                                    || line.contains(ownersWord)
                                    || line.matches(
                                            ".*(Basic \\S{20}|Varve \\p{XDigit}{64}|PRIVATE KEY|c=biws|stored_key).*")))
                    .isEmpty();
            assertThat(metrics).containsPattern("varve_unchecked_calls_total\\S* 0");
        }
    }
}
