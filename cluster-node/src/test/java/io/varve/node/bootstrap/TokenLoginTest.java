// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.google.common.primitives.Bytes;
import com.google.common.primitives.Shorts;
import com.google.protobuf.CodedInputStream;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.varve.broker.fixture.BadToken;
import io.varve.broker.fixture.TestIssuer;
import io.varve.broker.security.AuditLog;
import io.varve.grpc.call.CallInterceptor;
import io.varve.kafka.fixture.TestConnection;
import io.varve.proto.v1.MetadataServiceGrpc;
import io.varve.proto.v1.SecurityServiceGrpc;
import io.varve.proto.v1.WatchMetadataRequest;
import io.varve.proto.v1.WhoAmIRequest;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.SaslHandshakeResponse;
import org.apache.kafka.common.utils.internals.ByteUtils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.LoggerFactory;

/** The tokens of an OpenID provider on every listener of a real node. */
@Tag("slow")
@Timeout(120)
class TokenLoginTest {
    private static final int SHORT_LIFE_SECONDS = 6;
    private static final List<String> AUDIT = new CopyOnWriteArrayList<>();
    private static final AppenderBase<ILoggingEvent> CAPTURE = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent line) {
            AUDIT.add(line.getFormattedMessage());
        }
    };

    private static TestIssuer issuer;
    private static TestIssuer other;
    private static TestNode node;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        issuer = new TestIssuer();
        other = new TestIssuer();
        // The listeners also admit anonymous clients, which a refused token must not become.
        node = TestNode.start(directory, """
                oidc: {issuer: "%s", audience: varve}
                mqtt.state.partitions: 1
                listeners:
                  - {name: public, bind: "127.0.0.1:0"}
                  - {name: kafka, protocol: kafka, bind: "127.0.0.1:0"}
                  - {name: mqtt, protocol: mqtt, bind: "127.0.0.1:0"}
                """.formatted(issuer.url()));
        CAPTURE.start();
        ((Logger) LoggerFactory.getLogger(AuditLog.NAME)).addAppender(CAPTURE);
        // The first logins create MQTT's topic and load classes, which could outlast a short-lived token.
        connectMqtt(issuer.accessToken("first"), 0).close();
        try (TestConnection kafka = kafka()) {
            logIn(kafka, issuer.accessToken("first"));
        }
        whoAmI(issuer.accessToken("first"));
    }

    @AfterAll
    static void stop() throws Exception {
        ((Logger) LoggerFactory.getLogger(AuditLog.NAME)).detachAppender(CAPTURE);
        node.close();
        issuer.close();
        other.close();
    }

    @BeforeEach
    void forgetTheAudit() {
        AUDIT.clear();
    }

    @ParameterizedTest
    @EnumSource
    void shouldRefuseAndAuditABadTokenOnEveryProtocol(BadToken bad) throws IOException {
        String token = bad.of(issuer, other);

        assertThatThrownBy(() -> whoAmI(token))
                .hasMessageStartingWith("UNAUTHENTICATED")
                .hasMessageContaining(bad.why);
        try (TestConnection kafka = kafka()) {
            SaslAuthenticateResponseData refusal = logIn(kafka, token);
            assertThat(refusal.errorCode()).isEqualTo(Errors.SASL_AUTHENTICATION_FAILED.code());
            assertThat(refusal.errorMessage()).contains(bad.why);
            assertThatThrownBy(() -> askMetadata(kafka)).isInstanceOf(IOException.class);
        }
        connectMqtt(token, 0x86).close();

        assertThat(AUDIT)
                .hasSize(3)
                .allSatisfy(line ->
                        assertThat(line).contains("login-failed", bad.why).doesNotContain(token));
        assertThat(Stream.of("public", "kafka", "mqtt"))
                .allMatch(listener -> AUDIT.toString().contains("\"listener\":\"" + listener));
        assertThat(other.requests).isEmpty();
    }

    @Test
    void shouldAuditAKafkaLoginThatIsTooLargeToRead() throws IOException {
        try (TestConnection kafka = kafka()) {
            handshake(kafka);
            kafka.sendRaw(ByteBuffer.allocate(4).putInt(100_000).array());
            kafka.awaitClose();
        }

        assertThat(AUDIT).singleElement().asString().contains("login-failed", "97.7 KiB");
    }

    @Test
    void shouldAuditAnMqttLoginThatIsTooLargeToRead() throws IOException {
        connectMqtt("x".repeat(17_000), 0x95).close();

        assertThat(AUDIT).singleElement().asString().contains("login-failed", "the limit is 16 KiB");
    }

    @Test
    void shouldAcceptANewKeyAndKeepItWhileTheProviderIsDown() throws IOException {
        issuer.rotate();
        assertThat(whoAmI(issuer.accessToken("alice"))).isEqualTo("User:oidc:alice");

        issuer.setDown(true);
        try (TestConnection kafka = kafka()) {
            assertThat(logIn(kafka, issuer.accessToken("bob")).errorCode()).isZero();
            connectMqtt(issuer.accessToken("carol"), 0).close();
        } finally {
            issuer.setDown(false);
        }
    }

    @Test
    void shouldCloseAKafkaConnectionWhoseTokenCannotBeCheckedSoThatItsClientRetries() throws IOException {
        issuer.setDown(true);
        try (TestConnection kafka = kafka()) {
            String ofUnknownKey = other.sign(other.header(), issuer.claims("alice"));
            assertThatThrownBy(() -> logIn(kafka, ofUnknownKey)).isInstanceOf(IOException.class);
            assertThat(AUDIT).singleElement().asString().contains("503");
        } finally {
            issuer.setDown(false);
        }
    }

    @Test
    void shouldEndConnectionsAndStreamsAtTheExpiryUnlessTheyHaveLoggedInAgain() throws IOException {
        String token = issuer.accessToken("alice", SHORT_LIFE_SECONDS);
        try (TestConnection renewed = kafka();
                TestConnection idle = kafka();
                Socket mqtt = connectMqtt(token, 0)) {
            assertThat(logIn(renewed, token).sessionLifetimeMs()).isBetween(1L, SHORT_LIFE_SECONDS * 1000L);
            assertThat(logIn(idle, token).errorCode()).isZero();
            var stream = MetadataServiceGrpc.newBlockingStub(channel(token))
                    .watchMetadata(WatchMetadataRequest.getDefaultInstance());
            stream.next();
            var late = channel(token).newCall(SecurityServiceGrpc.getWhoAmIMethod(), CallOptions.DEFAULT);
            var lateStatus = new CompletableFuture<Status>();
            late.start(
                    new ClientCall.Listener<>() {
                        @Override
                        public void onClose(Status status, Metadata trailers) {
                            lateStatus.complete(status);
                        }
                    },
                    new Metadata());
            late.request(1);
            whoAmI(token); // This flushes the headers of the late call.
            handshake(renewed);
            askMetadata(renewed); // KafkaJS sends requests during a re-authentication.
            assertThat(authenticate(renewed, issuer.accessToken("alice")).sessionLifetimeMs())
                    .isGreaterThan(SHORT_LIFE_SECONDS * 1000L);

            idle.awaitClose();
            assertThat(receive(mqtt)).as("DISCONNECT, not authorized").startsWith(0xE0, 0x87);
            assertThatThrownBy(() -> stream.forEachRemaining(change -> {}))
                    .isInstanceOf(StatusRuntimeException.class)
                    .hasMessageContaining("the token of User:oidc:alice expired");
            assertThat(TestNode.outcome(() -> whoAmI(token))).isEqualTo("LOGIN_EXPIRED");
            late.sendMessage(WhoAmIRequest.getDefaultInstance());
            late.halfClose();
            assertThat(lateStatus.join().getDescription()).contains("before the request was complete");
            askMetadata(renewed);
        }
    }

    @Test
    void shouldRefuseAReauthenticationAsAnotherUser() throws IOException {
        try (TestConnection kafka = kafka()) {
            logIn(kafka, issuer.accessToken("alice"));

            assertThat(logIn(kafka, issuer.accessToken("bob")).errorMessage()).contains("cannot re-authenticate");
            assertThatThrownBy(() -> askMetadata(kafka)).isInstanceOf(IOException.class);
        }
    }

    private static Channel channel(String token) {
        Metadata headers = new Metadata();
        headers.put(CallInterceptor.AUTHORIZATION, "Bearer " + token);
        return ClientInterceptors.intercept(node.channel(), MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    private static String whoAmI(String token) {
        return SecurityServiceGrpc.newBlockingStub(channel(token))
                .whoAmI(WhoAmIRequest.getDefaultInstance())
                .getPrincipal();
    }

    private static TestConnection kafka() throws IOException {
        return new TestConnection(node.node().address("kafka").port());
    }

    private static SaslAuthenticateResponseData logIn(TestConnection kafka, String token) throws IOException {
        handshake(kafka);
        return authenticate(kafka, token);
    }

    private static void handshake(TestConnection kafka) throws IOException {
        var response = (SaslHandshakeResponse)
                kafka.ask((short) 1, new SaslHandshakeRequestData().setMechanism("OAUTHBEARER"));
        assertThat(response.error()).isEqualTo(Errors.NONE);
    }

    private static SaslAuthenticateResponseData authenticate(TestConnection kafka, String token) throws IOException {
        byte[] message =
                ("n,,|auth=Bearer " + token + "||").replace('|', (char) 1).getBytes(UTF_8);
        return (SaslAuthenticateResponseData)
                kafka.ask((short) 2, new SaslAuthenticateRequestData().setAuthBytes(message))
                        .data();
    }

    private static void askMetadata(TestConnection kafka) throws IOException {
        kafka.ask((short) 9, new MetadataRequestData());
    }

    /** Connects with MQTT 5, and expects this reason code. */
    private static Socket connectMqtt(String token, int reason) throws IOException {
        Socket socket = new Socket("127.0.0.1", node.node().address("mqtt").port());
        socket.setSoTimeout(60_000);
        byte[] flags = {5, (byte) 0xC2, 0, 0, 0};
        byte[] body =
                Bytes.concat(string("MQTT"), flags, string(UUID.randomUUID().toString()), string("any"), string(token));
        var packet = new ByteArrayOutputStream();
        packet.write(0x10);
        ByteUtils.writeUnsignedVarint(body.length, new DataOutputStream(packet));
        packet.write(body);
        packet.writeTo(socket.getOutputStream());
        assertThat(receive(socket)).as("CONNACK").startsWith(0x20, 0, reason);
        return socket;
    }

    private static byte[] string(String ascii) {
        return Bytes.concat(Shorts.toByteArray((short) ascii.length()), ascii.getBytes(UTF_8));
    }

    /** Returns the next packet without its length. */
    private static byte[] receive(Socket mqtt) throws IOException {
        InputStream in = mqtt.getInputStream();
        return Bytes.concat(in.readNBytes(1), in.readNBytes(CodedInputStream.readRawVarint32(in.read(), in)));
    }
}
