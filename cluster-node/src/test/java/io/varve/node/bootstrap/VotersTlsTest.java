// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import io.varve.node.command.InitialVoterSpec;
import io.varve.node.config.NodeConfig;
import io.varve.node.config.SecurityConfig;
import io.varve.transport.PeerTls.Mode;
import io.varve.transport.Revocations;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Voters elect a leader at each stage of the migration to TLS. */
@Tag("slow")
class VotersTlsTest {
    private static final Duration LIMIT = Duration.ofSeconds(40);

    @TempDir
    private Path directory;

    private final List<VoterNode> nodes = new ArrayList<>();

    @AfterEach
    void close() {
        nodes.parallelStream().forEach(VoterNode::close);
    }

    private static NodeConfig with(NodeConfig config, Mode mode) {
        SecurityConfig old = config.security();
        var security = new SecurityConfig(
                false,
                old.tlsDirectory(),
                mode,
                old.adminFile(),
                null,
                old.oidc(),
                old.mappingRules(),
                null,
                0,
                old.consoleClients(),
                old.consoleActions());
        return new NodeConfig(
                config.identity(),
                config.logging(),
                config.storage(),
                config.network(),
                security,
                config.threads(),
                config.memory(),
                config.disk(),
                config.timers(),
                config.quorum(),
                config.cluster(),
                config.features());
    }

    private static void certify(NodeConfig config, X509Bundle ca) throws Exception {
        X509Bundle issued = new CertificateBuilder()
                .subject("CN=node")
                .addSanIpAddress("127.0.0.1")
                .addSanUriName("varve:node:" + config.identity().id())
                .buildIssuedBy(ca);
        Path tlsDirectory = Files.createDirectories(config.security().tlsDirectory());
        Files.writeString(tlsDirectory.resolve("tls.crt"), issued.getCertificatePathPEM());
        Files.writeString(tlsDirectory.resolve("tls.key"), issued.getPrivateKeyPEM());
        Files.writeString(tlsDirectory.resolve("ca.crt"), ca.getCertificatePEM());
    }

    @ParameterizedTest
    @CsvSource({"PLAIN, MIXED, PLAIN", "STRICT, MIXED, STRICT"})
    void shouldAgreeOnALeader(Mode first, Mode second, Mode third) throws Exception {
        startAndAgree(List.of(first, second, third));
    }

    @Test
    void shouldStopSendingToAVoterWhoseCertificateIsRevoked() throws Exception {
        startAndAgree(List.of(Mode.STRICT, Mode.STRICT, Mode.STRICT));
        await().pollDelay(Duration.ofSeconds(2)).until(() -> true); // A TLS session can be resumed for a second.
        VoterNode revoked = nodes.get(nodes.get(0).leader().nodeId() % nodes.size());
        String serial =
                Revocations.serial(revoked.certificate.forPeers().chain().get(0));

        nodes.stream()
                .filter(node -> node != revoked)
                .forEach(node -> node.certificate.forPeers().revocations().update(Set.of(serial)));

        await().atMost(LIMIT).until(() -> revoked.leader().nodeId() == 0);
    }

    private void startAndAgree(List<Mode> modes) throws Exception {
        X509Bundle ca = new CertificateBuilder()
                .subject("CN=Varve CA")
                .setIsCertificateAuthority(true)
                .buildSelfSigned();
        List<NodeConfig> configs = VoterNode.configs(directory, UUID.randomUUID(), modes.size());
        for (int i = 0; i < modes.size(); i++) {
            NodeConfig config = with(configs.get(i), modes.get(i));
            VoterNode.format(config, InitialVoterSpec.derived());
            certify(config, ca);
            nodes.add(new VoterNode(config));
        }

        List<CompletableFuture<Void>> starts =
                nodes.stream().map(VoterNode::startAsync).toList();

        for (CompletableFuture<Void> start : starts) {
            start.get(LIMIT.toSeconds(), TimeUnit.SECONDS);
        }
        await().atMost(LIMIT)
                .untilAsserted(() -> assertThat(nodes)
                        .extracting(node -> node.leader().nodeId())
                        .doesNotContain(0)
                        .containsOnly(nodes.get(0).leader().nodeId()));
    }
}
