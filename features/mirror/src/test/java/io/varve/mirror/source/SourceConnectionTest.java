// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import io.varve.mirror.api.Answer;
import io.varve.mirror.api.Fetched;
import io.varve.mirror.api.SourceFailure.Reason;
import io.varve.mirror.api.SourceMetadata;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLServerSocket;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SourceConnectionTest extends SourceFixture {
    @Test
    void shouldNameAdvertisedListenersForABrokerAtAClosedPort() throws IOException {
        int port = closedPort();
        broker.brokers.put(2, port);
        assertThat(await(source.probe(1)).value()).isEqualTo(MockBroker.CLUSTER_ID);
        assertThat(message(await(source.probe(2)), Reason.UNREACHABLE))
                .contains("source broker 2 at 127.0.0.1:" + port, "advertised.listeners");
        assertThat(message(await(source.probe(3)), Reason.UNREACHABLE)).contains("not among the source's live brokers");
    }

    @Test
    void shouldTryTheOtherAddressesWhenOneIsDown() throws IOException {
        MockBroker second = own(new MockBroker());
        broker.brokers.put(2, second.port());
        write("127.0.0.1:" + closedPort() + "," + broker.address());
        assertThat(metadata().isOk()).isTrue();

        broker.rewrites.put(ApiKeys.METADATA, frame -> new byte[0]);
        broker.hangsUp = true;
        nowMillis += 1_000;
        assertThat(metadata().value().brokers())
                .containsExactly(new SourceMetadata.Broker(1, "127.0.0.1", second.port()));
    }

    @Test
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void shouldServeOtherBrokersWhileALookupHangsAndConnectWhenItEnds() throws IOException {
        InetAddress[] loopback = {InetAddress.getByName("127.0.0.1")};
        CompletableFuture<Void> nameServer = new CompletableFuture<>();
        AtomicInteger lookups = new AtomicInteger();
        sources = new KafkaSources(directory, true, POOL_BYTES, 1 << 10, host -> {
            if (host.equals("missing.test")) {
                throw new UnknownHostException(host);
            }
            if (host.equals("slow.test")) {
                lookups.incrementAndGet();
                nameServer.join();
            }
            return loopback;
        });
        source = open();
        broker.brokers.putAll(Map.of(2, broker.port(), 3, broker.port()));
        broker.hosts.putAll(Map.of(2, "slow.test", 3, "missing.test"));

        var first = source.probe(2);
        pollUntil(() -> lookups.get() == 1);
        assertThat(await(source.probe(1)).isOk()).isTrue();
        assertThat(message(await(source.probe(3)), Reason.UNREACHABLE)).contains("the name does not resolve");
        assertThat(first).isNotDone();

        nowMillis += Session.CONNECT_TIMEOUT_MILLIS;
        assertThat(message(await(first), Reason.UNREACHABLE)).contains("slow.test", "lookup of its name timed out");

        nowMillis += 1_000;
        var second = source.probe(2);
        source.poll(0);
        nameServer.complete(null);
        assertThat(await(second).value()).isEqualTo(MockBroker.CLUSTER_ID);
        assertThat(lookups).hasValue(1);
    }

    @Test
    void shouldSendNothingButTheHandshakeToABrokerOfAnotherCluster() throws IOException {
        MockBroker other = own(new MockBroker());
        other.clusterId = "other";
        broker.brokers.put(1, other.port());
        assertThat(message(await(source.fetch(fetch(0, ORDERS))), Reason.WRONG_CLUSTER))
                .contains("cluster other", "cluster mock", "advertised.listeners");
        assertThat(other.received)
                .extracting(MockBroker.Received::key)
                .containsExactly(ApiKeys.API_VERSIONS, ApiKeys.METADATA);
    }

    @Test
    void shouldOpenNoSocketToARefusedAddress() throws IOException {
        write(broker.address(), "allowed.networks=127.0.0.2");
        assertThat(message(metadata(), Reason.ADDRESS_REFUSED))
                .contains("127.0.0.1 is outside the source file's allowed.networks");
        assertThat(broker.sockets).isEmpty();
    }

    @Test
    void shouldTakeBootstrapAddressesOnlyIfTheNodeAllowsThem() {
        source = own(new KafkaSources(directory, false, POOL_BYTES, 1).open("new", List.of(broker.address()), null));
        assertThat(message(metadata(), Reason.INVALID_SOURCE_FILE))
                .contains("mirror.allow.bootstrap", "new.properties");
        source = own(sources.open("new", List.of(broker.address()), null));
        assertThat(metadata().value().clusterId()).isEqualTo(MockBroker.CLUSTER_ID);
    }

    @ParameterizedTest
    @ValueSource(strings = {"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"})
    void shouldReportAWrongPasswordAndRecoverWhenTheFileIsCorrected(String mechanism) throws IOException {
        broker.mechanism = mechanism;
        broker.password = "r\u00efght,=";
        login(mechanism, "s3cret");
        assertThat(message(metadata(), Reason.AUTHENTICATION_FAILED))
                .contains("refused the password of user link")
                .doesNotContain("s3cret");
        login(mechanism, broker.password);
        assertThat(metadata().isOk()).isTrue();
    }

    @Test
    void shouldExplainEachMismatchOfSasl() throws IOException {
        login("SCRAM-SHA-256", "s3cret");
        assertThat(message(metadata(), Reason.AUTHENTICATION_FAILED)).contains("does not use SASL");
        broker.mechanism = "SCRAM-SHA-512";
        broker.password = "s3cret";
        nowMillis += 5_000;
        assertThat(message(metadata(), Reason.AUTHENTICATION_FAILED))
                .contains("set sasl.mechanism to one of [SCRAM-SHA-512]");
        write(broker.address());
        assertThat(message(metadata(), Reason.DISCONNECTED)).contains("if this listener requires SASL");
        broker.iterations = 999_999_999;
        login("SCRAM-SHA-512", "s3cret");
        assertThat(message(metadata(), Reason.AUTHENTICATION_FAILED)).contains("iteration count");
    }

    @Test
    void shouldRefuseABrokerThatCannotProveItKnowsTheScramCredential() throws IOException {
        broker.mechanism = "SCRAM-SHA-256";
        broker.password = "s3cret";
        broker.rewrites.put(ApiKeys.SASL_AUTHENTICATE, frame -> {
            if (broker.received(ApiKeys.SASL_AUTHENTICATE).size() == 2) {
                frame[frame.length - 20] ^= 1;
            }
            return frame;
        });
        login("SCRAM-SHA-256", "s3cret");
        assertThat(message(metadata(), Reason.AUTHENTICATION_FAILED)).contains("could not prove");
    }

    @Test
    void shouldReconnectBeforeASaslSessionExpiresAndSaySo() throws IOException {
        broker.mechanism = "PLAIN";
        broker.password = "s3cret";
        broker.sessionMillis = 60_000;
        broker.on(ApiKeys.FETCH, (FetchRequestData request) -> records(request, new byte[1]));
        login("PLAIN", "s3cret");
        long first = connectionOfAFetch();
        nowMillis += 30_000;
        assertThat(connectionOfAFetch()).isEqualTo(first);
        nowMillis += 20_000;
        assertThat(connectionOfAFetch()).isNotEqualTo(first);
    }

    @Test
    void shouldTimeOutOnABrokerThatDoesNotAnswer() {
        broker.rewrites.put(ApiKeys.API_VERSIONS, frame -> new byte[0]);
        var answer = source.metadata(null);
        pollUntil(() -> !broker.received.isEmpty());
        nowMillis += Session.RESPONSE_TIMEOUT_MILLIS;
        assertThat(message(await(answer), Reason.DISCONNECTED)).contains("timed out");
    }

    @Test
    void shouldFailPendingAndLaterCallsWhenItIsClosed() {
        var pending = source.committedOffsets(List.of("billing"), false);
        source.close();
        source.wakeup();
        message(pending.getNow(null).get("billing"), Reason.CLOSED);
        message(source.groups().getNow(null), Reason.CLOSED);
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    void shouldFetchOverMutualTlsAndExplainEachMismatch(String protocol) throws Exception {
        X509Bundle ca = authority();
        startTls(
                new CertificateBuilder()
                        .subject("CN=broker")
                        .addSanIpAddress("127.0.0.1")
                        .buildIssuedBy(ca),
                ca,
                protocol);
        X509Bundle client = new CertificateBuilder().subject("CN=link").buildIssuedBy(ca);
        Files.writeString(directory.resolve("link.pem"), client.getPrivateKeyPEM() + client.getCertificatePathPEM());
        Files.writeString(directory.resolve("ca.pem"), authority().getCertificatePEM());

        write(broker.address());
        assertThat(metadata().failure().message()).contains("TLS", "security.protocol");
        write(
                broker.address(),
                "security.protocol=SSL",
                "ssl.truststore.location=ca.pem",
                "ssl.keystore.location=link.pem");
        assertThat(message(metadata(), Reason.TLS_FAILED)).contains("trust store");

        Files.writeString(directory.resolve("ca.pem"), ca.getCertificatePEM() + "\n\n\n\n\n\n\n\n\n\n");
        nowMillis += 5_000;
        byte[] bytes = new byte[700_000];
        new Random(1).nextBytes(bytes);
        broker.on(ApiKeys.FETCH, (FetchRequestData request) -> records(request, bytes));
        Fetched fetched = await(source.fetch(fetch(0, ORDERS))).value();
        assertThat(fetched.partitions().get(0).value().records()).isEqualTo(ByteBuffer.wrap(bytes));
        fetched.release();

        write(broker.address(), "security.protocol=SSL", "ssl.truststore.location=ca.pem");
        assertThat(metadata().failure().message()).containsAnyOf("key store", "client certificate");
    }

    @Test
    void shouldVerifyTheBrokersHostNameByDefault() throws Exception {
        X509Bundle ca = authority();
        startTls(
                        new CertificateBuilder()
                                .subject("CN=broker")
                                .addSanDnsName("other.invalid")
                                .buildIssuedBy(ca),
                        ca,
                        "TLSv1.3")
                .setNeedClientAuth(false);
        String trust = "ssl.truststore.certificates=" + ca.getCertificatePEM().replaceAll("\\R", " \\\\\n");
        write(broker.address(), "security.protocol=SSL", trust);
        assertThat(message(metadata(), Reason.TLS_FAILED)).contains("No subject alternative names matching");
        write(broker.address(), "security.protocol=SSL", "ssl.endpoint.identification.algorithm=", trust);
        assertThat(metadata().isOk()).isTrue();
    }

    @Test
    void shouldSayThatAPlainPortDoesNotUseTls() throws IOException {
        write(broker.address(), "security.protocol=SSL");
        assertThat(message(metadata(), Reason.TLS_FAILED)).contains("check that this port uses TLS");
    }

    private static X509Bundle authority() throws Exception {
        return new CertificateBuilder()
                .subject("CN=ca")
                .setIsCertificateAuthority(true)
                .buildSelfSigned();
    }

    private SSLServerSocket startTls(X509Bundle identity, X509Bundle ca, String protocol) throws Exception {
        SSLContext context = SSLContext.getInstance(protocol);
        context.init(
                identity.toKeyManagerFactory().getKeyManagers(),
                ca.toTrustManagerFactory().getTrustManagers(),
                null);
        var server = (SSLServerSocket)
                context.getServerSocketFactory().createServerSocket(0, 50, InetAddress.getByName("127.0.0.1"));
        server.setEnabledProtocols(new String[] {protocol});
        server.setNeedClientAuth(true);
        broker = own(new MockBroker(server));
        return server;
    }

    private void login(String mechanism, String password) throws IOException {
        write(
                broker.address(),
                "security.protocol=SASL_PLAINTEXT",
                "allowed.networks=127.0.0.1",
                "sasl.mechanism=" + mechanism,
                "sasl.username=link",
                "sasl.password=" + password);
    }

    private Answer<SourceMetadata> metadata() {
        return await(source.metadata(null));
    }

    private long connectionOfAFetch() {
        Fetched fetched = await(source.fetch(fetch(0, ORDERS))).value();
        fetched.release();
        return fetched.connection();
    }
}
