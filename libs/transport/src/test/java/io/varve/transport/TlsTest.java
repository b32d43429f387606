// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCalls;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import io.varve.proto.v1.ListTopicsRequest;
import io.varve.proto.v1.ListTopicsResponse;
import io.varve.proto.v1.TopicServiceGrpc;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Who gets to speak with whom when certificates are asked for. */
class TlsTest {
    private static final X509Bundle AUTHORITY = authority("Varve CA 1");
    private static final X509Bundle STRANGER = authority("Varve CA 2");

    @TempDir
    private Path directory;

    private final EventLoops loops = EventLoops.open("tls", 2);
    private @Nullable Server server;

    static X509Bundle authority(String name) {
        try {
            return new CertificateBuilder()
                    .subject("CN=" + name)
                    .setIsCertificateAuthority(true)
                    .buildSelfSigned();
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    private static CertificateBuilder node() {
        return new CertificateBuilder()
                .subject("CN=node")
                .addSanDnsName("localhost")
                .addSanIpAddress("127.0.0.1");
    }

    private void use(X509Bundle certificate) throws IOException {
        Files.writeString(directory.resolve("tls.crt"), certificate.getCertificatePathPEM());
        Files.writeString(directory.resolve("tls.key"), certificate.getPrivateKeyPEM());
    }

    private ServerCertificate listen() throws IOException {
        ServerCertificate certificate = ServerCertificate.read(directory, Set.of());
        server = listen(certificate);
        return certificate;
    }

    private Server listen(@Nullable ServerCertificate certificate) throws IOException {
        var listTopics = ServerCalls.<ListTopicsRequest, ListTopicsResponse>asyncUnaryCall((request, answer) -> {
            answer.onNext(ListTopicsResponse.getDefaultInstance());
            answer.onCompleted();
        });
        return new ServerFactory(loops, ServerSettings.forBatchesUpTo(Loopback.LIMIT), Runnable::run)
                .create(
                        new ListenerSocket(
                                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                                certificate,
                                ConnectionLimit.none()),
                        List.of(Loopback.service(TopicServiceGrpc.getListTopicsMethod(), listTopics)))
                .start();
    }

    @BeforeEach
    void make() throws Exception {
        use(node().buildIssuedBy(AUTHORITY));
    }

    @AfterEach
    void close() throws InterruptedException {
        Objects.requireNonNull(server).shutdownNow().awaitTermination(10, TimeUnit.SECONDS);
        loops.close();
    }

    private ClientTrust trust(X509Bundle authority) throws IOException {
        Path file = directory.resolve("ca.crt");
        Files.writeString(file, authority.getCertificatePEM());
        return ClientTrust.of(file);
    }

    private void ask(String host, @Nullable ClientTrust trust) throws InterruptedException {
        Loopback.listTopicsAndClose(
                Loopback.channel(loops, host, Objects.requireNonNull(server).getPort(), trust));
    }

    private String refusal(String host, @Nullable ClientTrust trust) {
        try {
            ask(host, trust);
            return "";
        } catch (StatusRuntimeException e) {
            assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
            for (Throwable cause = e; cause != null; cause = cause.getCause()) {
                if (cause instanceof UntrustedCertificateException) {
                    return String.valueOf(cause.getMessage());
                }
            }
            return e.getStatus() + " " + e.getCause();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void shouldCheckTheCaAndTheNameWithATrustStoreAndFollowItsReplacement() throws Exception {
        use(new CertificateBuilder()
                .subject("CN=node")
                .addSanDnsName("localhost")
                .buildIssuedBy(AUTHORITY));
        listen();
        var current = new AtomicReference<>(ClientTrust.of(STRANGER.toTrustManagerFactory(), null));
        ClientTrust first = ClientTrust.following(() -> Objects.requireNonNull(current.get()));
        assertThat(refusal("localhost", first)).contains("not a trusted CA (the trust store has \"Varve CA 2\")");
        assertThat(first.renewed()).isEmpty();

        current.set(ClientTrust.of(AUTHORITY.toTrustManagerFactory(), null));

        ClientTrust second = first.renewed().orElseThrow();
        ask("localhost", second);
        assertThat(refusal("127.0.0.1", second)).contains("connect with one of these names");
        assertThat(second.renewed()).isEmpty();
    }

    @Test
    void shouldSpeakWithWhoeverKnowsTheAuthority() throws Exception {
        listen();

        ask("localhost", trust(AUTHORITY));
        ask("127.0.0.1", trust(AUTHORITY));
    }

    @Test
    void shouldSayWhoseCertificateItDoesNotKnow() throws Exception {
        listen();

        assertThat(refusal("localhost", trust(STRANGER))).contains("\"Varve CA 1\"", "ca.crt");
    }

    @Test
    void shouldSayForWhomTheCertificateIs() throws Exception {
        use(new CertificateBuilder()
                .subject("CN=node")
                .addSanDnsName("db1.example")
                .addSanIpAddress("10.0.0.1")
                .buildIssuedBy(AUTHORITY));
        listen();

        assertThat(refusal("localhost", trust(AUTHORITY))).contains("db1.example, 10.0.0.1");
    }

    @Test
    void shouldSayWhenTheCertificateExpired() throws Exception {
        Instant end = Instant.parse("2020-03-01T00:00:00Z");
        use(node().notBefore(end.minus(Duration.ofDays(9))).notAfter(end).buildIssuedBy(AUTHORITY));
        listen();

        assertThat(refusal("localhost", trust(AUTHORITY)))
                .contains("expired on " + end, "replace tls.crt and tls.key")
                .as("varve cert status would need this connection")
                .doesNotContain("varve cert status");
    }

    @Test
    void shouldTellAClientWithoutTlsThatItIsWanted() throws Exception {
        listen();

        assertThat(refusal("localhost", null)).contains(TlsMismatch.WANTED);
    }

    @Test
    void shouldTellAClientWithTlsThatThereIsNone() throws Exception {
        server = listen(null);

        assertThat(refusal("localhost", trust(AUTHORITY))).contains("NotSslRecordException");
    }

    @Test
    void shouldShowNewFilesToNewConnectionsAndKeepTheOldOnesWhileTheyDoNotFit() throws Exception {
        ServerCertificate certificate = listen();
        assertThat(certificate.reload()).isFalse();

        X509Bundle next = node().buildIssuedBy(STRANGER);
        Files.writeString(directory.resolve("tls.crt"), next.getCertificatePathPEM());
        assertThatThrownBy(certificate::reload).hasMessageContaining("does not match the certificate");
        ask("localhost", trust(AUTHORITY));

        Files.writeString(directory.resolve("tls.key"), next.getPrivateKeyPEM());
        assertThat(certificate.reload()).isTrue();
        ask("localhost", trust(STRANGER));
        assertThat(refusal("localhost", trust(AUTHORITY))).contains("Varve CA 2");
    }
}
