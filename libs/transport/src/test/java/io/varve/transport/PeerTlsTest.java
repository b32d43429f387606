// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCalls;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import io.varve.proto.v1.ListTopicsRequest;
import io.varve.proto.v1.ListTopicsResponse;
import io.varve.proto.v1.TopicServiceGrpc;
import io.varve.transport.PeerTls.Mode;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which nodes get to speak with each other, and how. Node 2 calls node 1, which answers who it is taken for. */
class PeerTlsTest {
    private static final X509Bundle AUTHORITY = TlsTest.authority("Varve CA 1");
    private static final X509Bundle STRANGER = TlsTest.authority("Varve CA 2");
    private static final Set<String> HOSTS = Set.of("127.0.0.1");

    @TempDir
    private Path directory;

    private final EventLoops loops = EventLoops.open("peers", 2);
    private @Nullable Server server;

    private Path files(String name, X509Bundle authority, String... uris) throws Exception {
        CertificateBuilder builder =
                new CertificateBuilder().subject("CN=" + name).addSanIpAddress("127.0.0.1");
        for (String uri : uris) {
            builder.addSanUriName(uri);
        }
        X509Bundle made = builder.buildIssuedBy(authority);
        Path place = Files.createDirectories(directory.resolve(name));
        Files.writeString(place.resolve("tls.crt"), made.getCertificatePathPEM());
        Files.writeString(place.resolve("tls.key"), made.getPrivateKeyPEM());
        Files.writeString(place.resolve("ca.crt"), authority.getCertificatePEM());
        return place;
    }

    private Path node(int id, X509Bundle authority) throws Exception {
        return files("node-" + id, authority, "varve:node:" + id);
    }

    private void listen(PeerTls tls) throws Exception {
        listen(tls, (request, answer) -> {
            CertifiedNode.require(2);
            answer.onNext(ListTopicsResponse.getDefaultInstance());
            answer.onCompleted();
        });
    }

    private void listen(PeerTls tls, ServerCalls.UnaryMethod<ListTopicsRequest, ListTopicsResponse> handler)
            throws Exception {
        ServiceRegistry services = new ServiceRegistry();
        services.add(Loopback.service(TopicServiceGrpc.getListTopicsMethod(), ServerCalls.asyncUnaryCall(handler)));
        server = new ServerFactory(loops, ServerSettings.forBatchesUpTo(Loopback.LIMIT), Runnable::run)
                .create(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                        services,
                        tls,
                        ConnectionBudget.unlimited())
                .start();
    }

    @AfterEach
    void close() throws InterruptedException {
        if (server != null) {
            server.shutdownNow().awaitTermination(10, TimeUnit.SECONDS);
        }
        loops.close();
    }

    private ManagedChannel channel(@Nullable ClientTrust trust) {
        return Loopback.channel(
                loops, "127.0.0.1", Objects.requireNonNull(server).getPort(), trust);
    }

    /** What became of a call: OK, or why not. */
    private String call(@Nullable ClientTrust trust) throws InterruptedException {
        try {
            Loopback.listTopicsAndClose(channel(trust));
            return "OK";
        } catch (StatusRuntimeException e) {
            return e.getStatus().getCode() == Status.Code.PERMISSION_DENIED
                    ? String.valueOf(e.getStatus().getDescription())
                    : CallFailure.text(e);
        }
    }

    private @Nullable ClientTrust dialling(Mode mode, Path files) throws TlsFileException {
        return PeerTls.open(mode, files, 2, HOSTS).forChannels().orElse(null);
    }

    @ParameterizedTest
    @CsvSource({
        "PLAIN, PLAIN",
        "PLAIN, MIXED",
        "MIXED, PLAIN",
        "MIXED, MIXED",
        "MIXED, STRICT",
        "STRICT, MIXED",
        "STRICT, STRICT"
    })
    void shouldSpeakWithNodesThatAreOneStepFurtherOrBehind(Mode here, Mode there) throws Exception {
        listen(PeerTls.open(there, node(1, AUTHORITY), 1, HOSTS));

        assertThat(call(dialling(here, node(2, AUTHORITY)))).isEqualTo("OK");
    }

    @Test
    void shouldTakeTlsWithoutARestartOnceThereIsACertificate() throws Exception {
        Path later = directory.resolve("node-1");
        PeerTls plain = PeerTls.open(Mode.PLAIN, later, 1, HOSTS);
        listen(plain);
        ClientTrust trust = dialling(Mode.MIXED, node(2, AUTHORITY));
        assertThat(call(trust)).isNotEqualTo("OK");

        node(1, AUTHORITY);

        assertThat(plain.reload()).isTrue();
        assertThat(call(trust)).isEqualTo("OK");
        assertThat(call(null)).isEqualTo("OK");
        assertThat(plain.reload()).isFalse();
    }

    @Test
    void shouldRefuseWhoeverIsNoNodeOfThisCluster() throws Exception {
        listen(PeerTls.open(Mode.STRICT, node(1, AUTHORITY), 1, HOSTS));

        assertThat(call(null)).contains(TlsMismatch.WANTED);
        assertThat(call(ClientTrust.of(directory.resolve("node-1/ca.crt"))))
                .as("no certificate")
                .isNotEqualTo("OK");
        assertThat(call(dialling(Mode.STRICT, node(2, STRANGER)))).contains("Varve CA 1");
        assertThat(call(dialling(Mode.STRICT, node(2, AUTHORITY)))).isEqualTo("OK");
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void shouldEndACallInFlightWhenEitherSideLearnsOfARevocation(boolean atListener) throws Exception {
        PeerTls listener = PeerTls.open(Mode.STRICT, node(1, AUTHORITY), 1, HOSTS);
        PeerTls dialer = PeerTls.open(Mode.STRICT, node(2, AUTHORITY), 2, HOSTS);
        CompletableFuture<Boolean> arrived = new CompletableFuture<>();
        listen(listener, (request, neverAnswered) -> arrived.complete(true));
        ManagedChannel channel = channel(dialer.forChannels().orElseThrow());
        try {
            var call = TopicServiceGrpc.newFutureStub(channel)
                    .withWaitForReady()
                    .listTopics(ListTopicsRequest.getDefaultInstance());
            arrived.get(2, TimeUnit.MINUTES);

            String serial =
                    Revocations.serial((atListener ? dialer : listener).chain().get(0));
            (atListener ? listener : dialer).revocations().update(Set.of(serial));

            assertThatThrownBy(() -> call.get(2, TimeUnit.MINUTES)).hasCauseInstanceOf(StatusRuntimeException.class);
        } finally {
            channel.shutdownNow().awaitTermination(10, TimeUnit.SECONDS);
        }
    }

    @Test
    void shouldRefuseANodeThatSaysItIsAnotherOne() throws Exception {
        listen(PeerTls.open(Mode.STRICT, node(1, AUTHORITY), 1, HOSTS));

        assertThat(call(PeerTls.open(Mode.STRICT, node(3, AUTHORITY), 3, HOSTS)
                        .forChannels()
                        .orElseThrow()))
                .isEqualTo("node 3 claims to be node 2");
    }

    @Test
    void shouldGiveTheDateOfAnExpiryAndACommandThatKeepsEveryName() throws Exception {
        Instant end = Instant.parse("2020-03-01T00:00:00Z");
        X509Bundle expired = new CertificateBuilder()
                .subject("CN=node-2")
                .addSanIpAddress("127.0.0.1")
                .addSanDnsName("clients.example")
                .addSanUriName("varve:node:2")
                .notBefore(end.minusSeconds(3600))
                .notAfter(end)
                .buildIssuedBy(AUTHORITY);
        Path files = node(2, AUTHORITY);
        Files.writeString(files.resolve("tls.crt"), expired.getCertificatePathPEM());
        Files.writeString(files.resolve("tls.key"), expired.getPrivateKeyPEM());

        assertThatThrownBy(() -> PeerTls.open(Mode.STRICT, files, 2, HOSTS))
                .hasMessageEndingWith("expired on " + end)
                .isInstanceOfSatisfying(
                        TlsFileException.class,
                        e -> assertThat(e.hint())
                                .contains("varve cert node 2 --names 127.0.0.1,clients.example", files.toString()));
    }

    @Test
    void shouldSayWhatOtherNodesWouldNotBelieve() throws Exception {
        assertThatThrownBy(() -> PeerTls.open(Mode.MIXED, node(1, AUTHORITY), 2, HOSTS))
                .hasMessageContaining("is for node 1, but this is node 2");
        assertThatThrownBy(() -> PeerTls.open(Mode.MIXED, files("user", AUTHORITY), 2, HOSTS))
                .hasMessageContaining("is not a node certificate");
        assertThatThrownBy(() -> PeerTls.open(Mode.MIXED, node(2, AUTHORITY), 2, Set.of("db2.example")))
                .hasMessageContaining("is for 127.0.0.1, but other nodes reach this node as db2.example");
        Path two = node(2, AUTHORITY);
        Files.writeString(two.resolve("ca.crt"), STRANGER.getCertificatePEM());
        assertThatThrownBy(() -> PeerTls.open(Mode.MIXED, two, 2, HOSTS)).hasMessageContaining("no CA in ca.crt");
        assertThatThrownBy(() -> PeerTls.open(Mode.STRICT, directory.resolve("none"), 2, HOSTS))
                .hasMessageContaining("does not exist");
    }
}
