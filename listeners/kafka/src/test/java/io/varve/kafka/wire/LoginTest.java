// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.wire;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.broker.fixture.TestSecurity;
import io.varve.metadata.access.ScramMechanism;
import io.varve.transport.PasswordKeys;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.apache.kafka.common.requests.HeartbeatRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.SaslAuthenticateRequest;
import org.apache.kafka.common.requests.SaslAuthenticateResponse;
import org.apache.kafka.common.requests.SaslHandshakeRequest;
import org.apache.kafka.common.requests.SaslHandshakeResponse;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** SASL logins with both versions of the handshake, byte for byte as clients send them. */
class LoginTest extends ConnectionFixture {
    private static final String CLIENT_NONCE = "fyko+d2lbbFgONRv9qkxdawL";

    private static final int THROTTLED_FROM = 6;

    private final List<String> served = new CopyOnWriteArrayList<>();
    private int handshakeVersion;

    @BeforeEach
    void connect(@TempDir Path path) throws IOException {

        KafkaConnection.serveLogin(apis);
        apis.serve(ApiKeys.HEARTBEAT, 0, 4, (call, request) -> {
            served.add(call.caller().principal());
            call.answer(new HeartbeatResponseData());
        });
        connect(path, true);
        node.security.user("alice");
    }

    @Test
    void shouldAdvertiseHandshakeVersionZeroWhichLibrdkafkaLooksFor() throws IOException {
        var versions = (ApiVersionsResponse) ask(new ApiVersionsRequest(new ApiVersionsRequestData(), (short) 0));
        assertThat(versions.apiVersion(ApiKeys.SASL_HANDSHAKE.id).minVersion()).isZero();
        assertThat(versions.apiVersion(ApiKeys.SASL_HANDSHAKE.id).maxVersion()).isEqualTo((short) 1);
    }

    /** kafka-python and aiokafka send the user name as the authorization id; the others send none. */
    @ParameterizedTest
    @CsvSource({"0, ''", "0, alice", "1, ''", "1, alice"})
    void shouldLogInWithPlain(int version, String authorizationId) throws IOException {
        handshake(version, "PLAIN");
        assertThat(exchange(authorizationId + "\0alice\0secret")).isEmpty();
        ask(heartbeat());
        assertThat(served).containsExactly("User:alice");
    }

    @ParameterizedTest
    @CsvSource({"0, SHA_256, ''", "0, SHA_512, a=alice", "1, SHA_256, a=alice", "1, SHA_512, ''"})
    void shouldLogInWithScram(int version, ScramMechanism mechanism, String authorizationId) throws IOException {
        handshake(version, mechanism.word());
        scram(mechanism, authorizationId, TestSecurity.PASSWORD, nonce -> nonce);
        ask(heartbeat());
        assertThat(served).containsExactly("User:alice");
    }

    @Test
    void shouldAcceptTheRepeatedClientNonceOfOlderLibrdkafka() throws IOException {
        handshake(1, "SCRAM-SHA-256");
        scram(ScramMechanism.SHA_256, "", TestSecurity.PASSWORD, nonce -> CLIENT_NONCE + nonce);
        ask(heartbeat());
        assertThat(served).containsExactly("User:alice");
    }

    @ParameterizedTest
    @ValueSource(strings = {"x%s", "%sx", "%1$s%1$s", CLIENT_NONCE, CLIENT_NONCE + CLIENT_NONCE + "%s"})
    void shouldRefuseEveryOtherNonceEvenWithTheRightPassword(String form) throws IOException {
        handshake(1, "SCRAM-SHA-256");
        assertThatThrownBy(() -> scram(ScramMechanism.SHA_256, "", TestSecurity.PASSWORD, form::formatted))
                .hasMessage("wrong name or password");
        assertNothingIsServed();
    }

    @Test
    void shouldRefuseAWrongPasswordWithTheRepeatedNonce() throws IOException {
        handshake(1, "SCRAM-SHA-256");
        assertThatThrownBy(() -> scram(ScramMechanism.SHA_256, "", "wrong", nonce -> CLIENT_NONCE + nonce))
                .hasMessage("wrong name or password");
        assertNothingIsServed();
    }

    @ParameterizedTest
    @CsvSource({"PLAIN, 'root|alice|secret'", "SCRAM-SHA-256, 'n,a=root,n=alice,r=abc'"})
    void shouldRefuseAnAuthorizationIdThatIsNotTheUserName(String mechanism, String token) throws IOException {
        handshake(1, mechanism);
        assertThatThrownBy(() -> exchange(token.replace('|', '\0'))).hasMessageContaining("authorization id differs");
        assertThat(node.security.audit)
                .singleElement()
                .asString()
                .contains("User:alice", "the authorization id differs");
        assertNothingIsServed();
    }

    @Test
    void shouldCloseTheConnectionAfterAWrongRawScramProof() throws IOException {
        handshake(0, "SCRAM-SHA-512");
        assertThatThrownBy(() -> scram(ScramMechanism.SHA_512, "", "wrong", nonce -> nonce))
                .isInstanceOf(EOFException.class);
        assertThat(node.security.audit).singleElement().asString().contains("User:alice", "wrong name or password");
    }

    @Test
    void shouldThrottleAndAuditAWrongRawTokenAndServeNothingBehindIt() throws IOException {
        failUntilThrottled();
        handshake(0, "PLAIN");
        send("\0alice\0wrong".getBytes(UTF_8));
        send(bytes(heartbeat()));

        assertThatThrownBy(this::receive).isInstanceOf(IOException.class);
        assertThat(node.security.audit).hasSize(THROTTLED_FROM + 1);
        assertThat(served).isEmpty();
    }

    @Test
    void shouldServeARequestBehindARawTokenOnceTheThrottleAllowsTheLogin() throws IOException {
        failUntilThrottled();
        handshake(0, "PLAIN");
        send("\0alice\0secret".getBytes(UTF_8));
        send(bytes(heartbeat()));

        assertThat(receive()).isEmpty();
        assertThat(receive()).isNotEmpty();
        assertThat(served).containsExactly("User:alice");
    }

    @Test
    void shouldCloseTheConnectionAtTheLengthOfAnOversizedRawToken() throws IOException {
        handshake(0, "PLAIN");
        client.getOutputStream()
                .write(ByteBuffer.allocate(4).putInt((16 << 10) + 1).array());
        assertThatThrownBy(this::receive).isInstanceOf(EOFException.class);
    }

    @Test
    void shouldListItsMechanismsAndExpectNoTokenAfterAnUnknownOne() throws IOException {
        SaslHandshakeResponse refused = handshake(0, "GSSAPI");
        assertThat(refused.error()).isEqualTo(Errors.UNSUPPORTED_SASL_MECHANISM);
        assertThat(refused.enabledMechanisms()).containsExactly("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512");
        assertThat(handshake(0, "PLAIN").error()).isEqualTo(Errors.NONE);
    }

    private void failUntilThrottled() {
        for (int i = 0; i < THROTTLED_FROM; i++) {
            node.security.authentication.byPlainMessage("root\0alice\0x".getBytes(UTF_8), TestSecurity.ORIGIN);
        }
    }

    private void assertNothingIsServed() {
        // The connection is reset if the request arrives just before the node closes it.
        assertThatThrownBy(() -> ask(heartbeat())).isInstanceOfAny(EOFException.class, SocketException.class);
        assertThat(served).isEmpty();
    }

    /** The client's side of RFC 5802, which also checks the server's signature. */
    private void scram(ScramMechanism mechanism, String authorizationId, String password, UnaryOperator<String> nonce)
            throws IOException {
        String header = "n," + authorizationId + ",";
        String first = "n=alice,r=" + CLIENT_NONCE;
        String challenge = exchange(header + first);
        String[] fields = challenge.split(",", -1);
        String hash = mechanism.digest();
        byte[] salted = PasswordKeys.salted(
                hash,
                password.toCharArray(),
                Base64.getDecoder().decode(fields[1].substring(2)),
                Integer.parseInt(fields[2].substring(2)));
        PasswordKeys keys = PasswordKeys.ofSalted(hash, salted);
        String last = "c=" + base64(header.getBytes(UTF_8)) + ",r=" + nonce.apply(fields[0].substring(2));
        String signed = String.join(",", first, challenge, last);
        byte[] proof =
                ScramFormatter.xor(PasswordKeys.clientKey(hash, salted), PasswordKeys.mac(hash, keys.stored(), signed));
        assertThat(exchange(last + ",p=" + base64(proof)))
                .isEqualTo("v=" + base64(PasswordKeys.mac(hash, keys.server(), signed)));
    }

    private static String base64(byte[] bytes) {
        return Base64.getEncoder().encodeToString(bytes);
    }

    private SaslHandshakeResponse handshake(int version, String mechanism) throws IOException {
        handshakeVersion = version;
        return (SaslHandshakeResponse)
                ask(new SaslHandshakeRequest(new SaslHandshakeRequestData().setMechanism(mechanism), (short) version));
    }

    /** Sends a token as the handshake's version requires; returns the reply, or throws the error. */
    private String exchange(String token) throws IOException {
        if (handshakeVersion == 0) {
            send(token.getBytes(UTF_8));
            return new String(receive(), UTF_8);
        }
        var reply = (SaslAuthenticateResponse) ask(new SaslAuthenticateRequest(
                new SaslAuthenticateRequestData().setAuthBytes(token.getBytes(UTF_8)), (short) 1));
        if (reply.error() != Errors.NONE) {
            throw reply.error().exception(reply.errorMessage());
        }
        return new String(reply.saslAuthBytes(), UTF_8);
    }

    private static AbstractRequest heartbeat() {
        return new HeartbeatRequest.Builder(new HeartbeatRequestData().setGroupId("g")).build((short) 0);
    }

    private AbstractResponse ask(AbstractRequest request) throws IOException {
        send(bytes(request));
        return AbstractResponse.parseResponse(ByteBuffer.wrap(receive()), header(request));
    }

    private static RequestHeader header(AbstractRequest request) {
        return new RequestHeader(request.apiKey(), request.version(), "test", 1);
    }

    private static byte[] bytes(AbstractRequest request) {
        return Utils.toArray(request.serializeWithHeader(header(request)));
    }

    private void send(byte[] frame) throws IOException {
        client.getOutputStream()
                .write(ByteBuffer.allocate(4 + frame.length)
                        .putInt(frame.length)
                        .put(frame)
                        .array());
    }
}
