// SPDX-License-Identifier: Apache-2.0
package io.varve.it.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.MqttClientSslConfig;
import com.hivemq.client.mqtt.MqttClientSslConfigBuilder;
import com.hivemq.client.mqtt.mqtt5.Mqtt5ClientBuilder;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5MessageException;
import io.varve.it.mqtt.Device;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Devices at a node with {@code security: on}, where each user may use the topic names below {@code dev/USER}. */
@Timeout(240)
@Tag("release")
class SecureMqttIT {
    private static SecureNode node;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        node = new SecureNode(directory);
        node.allow("*", "READ MQTT_TOPIC dev/%u/#", "WRITE MQTT_TOPIC dev/%u/#");
        node.password("ann", SecureNode.PASSWORD);
        node.password("bob", SecureNode.PASSWORD);
    }

    @AfterAll
    static void stop() throws IOException {
        node.close();
    }

    @Test
    void shouldAcceptAPasswordOverTlsAndOverSecureWebSocket() throws Exception {
        try (Device sensor = Device.connect(as("ann", "sensor"));
                Device page = Device.connect(as("ann", "page")
                        .serverPort(node.mqttWebSocketPort)
                        .webSocketConfig()
                        .serverPath("mqtt")
                        .handshakeTimeout(1, TimeUnit.MINUTES)
                        .applyWebSocketConfig())) {
            page.subscribe("dev/ann/temperature");
            sensor.publish("dev/ann/temperature", "21");
            assertThat(page.receive(1)).containsExactly("dev/ann/temperature 21");
        }
    }

    @Test
    void shouldRefuseAWrongPasswordAndAClientWithoutCredentials() {
        assertRefused("BAD_USER_NAME_OR_PASSWORD", () -> Device.connect(as("ann", SecureNode.CANARY, "forgetful")));
        assertRefused(
                "NOT_AUTHORIZED",
                () -> Device.connect(Device.at(node.mqttPort, "nameless").sslConfig(tls().build())));
    }

    @Test
    void shouldIdentifyADeviceByTheCommonNameOfItsCertificate() throws Exception {
        var keys = node.certificates.keyManagers(Certificates.client("meter-7"));
        try (Device meter = Device.connect(Device.at(node.mqttPort, "meter")
                .sslConfig(tls().keyManagerFactory(keys).build()))) {
            meter.subscribe("dev/meter-7/#");
            meter.publish("dev/meter-7/power", "230");
            assertThat(meter.receive(1)).containsExactly("dev/meter-7/power 230");
            assertRefused("NOT_AUTHORIZED", () -> meter.publish("dev/meter-8/power", "0"));
        }
    }

    /** Chromium cancels the handshake of a WebSocket whose server asks for a certificate. */
    @Test
    void shouldNotAskAWebSocketClientForACertificate() throws Exception {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(
                node.certificates.keyManagers(Certificates.client("browser")).getKeyManagers(),
                node.certificates.trustManagers().getTrustManagers(),
                null);
        try (var socket = (SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", node.mqttWebSocketPort)) {
            socket.startHandshake();
            assertThat(socket.getSession().getLocalCertificates()).isNull();
        }
    }

    @Test
    void shouldKeepAUserOutOfTheTopicsAndSessionsOfAnother() throws Exception {
        try (Device ann = Device.connect(as("ann", "lock"));
                Device bob = Device.connect(as("bob", "neighbour"))) {
            ann.subscribe("dev/ann/lock");

            assertRefused("NOT_AUTHORIZED", () -> bob.subscribe("dev/+/lock"));
            assertRefused("NOT_AUTHORIZED", () -> bob.publish("dev/ann/lock", "open"));
            assertRefused("NOT_AUTHORIZED", () -> Device.connect(as("bob", "lock")));
            assertRefused(
                    "NOT_AUTHORIZED",
                    () -> Device.connect(as("bob", "heir")
                            .willPublish(Device.message("dev/ann/lock", "open").build())));

            ann.publish("dev/ann/lock", "stay shut");
            assertThat(ann.receive(1)).containsExactly("dev/ann/lock stay shut");
        }
    }

    @Test
    void shouldDisconnectADeviceWhosePasswordWasChanged() throws Exception {
        node.password("eve", SecureNode.PASSWORD);
        try (Device eve = Device.connect(as("eve", "stolen"))) {
            node.password("eve", SecureNode.PASSWORD + " changed");
            await().atMost(Duration.ofSeconds(90)).until(() -> !eve.isConnected());
        }
    }

    private static void assertRefused(String reasonCode, ThrowingCallable request) {
        assertThatThrownBy(request)
                .isInstanceOfSatisfying(
                        Mqtt5MessageException.class,
                        refusal ->
                                assertThat(refusal.getMqttMessage().toString()).contains(reasonCode));
    }

    private static MqttClientSslConfigBuilder tls() throws Exception {
        return MqttClientSslConfig.builder()
                .trustManagerFactory(node.certificates.trustManagers())
                .handshakeTimeout(1, TimeUnit.MINUTES);
    }

    private static Mqtt5ClientBuilder as(String user, String clientId) throws Exception {
        return as(user, SecureNode.PASSWORD, clientId);
    }

    private static Mqtt5ClientBuilder as(String user, String password, String clientId) throws Exception {
        return Device.at(node.mqttPort, clientId)
                .sslConfig(tls().build())
                .simpleAuth()
                .username(user)
                .password(password.getBytes(UTF_8))
                .applySimpleAuth();
    }
}
