// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.mqtt;

import static io.varve.node.config.ConfigReaderTest.MINIMAL;
import static io.varve.node.config.ConfigReaderTest.OPEN;
import static io.varve.node.config.ConfigReaderTest.problems;
import static io.varve.node.config.ConfigReaderTest.read;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.broker.mqtt.MqttSettings;
import io.varve.broker.mqtt.device.DeviceLimits;
import io.varve.node.bootstrap.Features;
import io.varve.node.config.ConfigException;
import io.varve.node.config.ConfigReader;
import io.varve.node.config.ConfigReaderTest.FakeTopicDefaults;
import io.varve.node.config.ListenerConfig;
import io.varve.node.config.ListenerConfig.Protocol;
import io.varve.node.config.NodeConfig;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class MqttKeysTest {

    private static final String LISTENERS = OPEN + """
            listeners:
              - {bind: "127.0.0.1:7171"}
              - {name: mqtt, protocol: MQTT, bind: "0.0.0.0:1883", connections.per.address: 50_000}
              - {name: web, protocol: mqtt-ws, bind: "127.0.0.1:8083"}
            """;

    @Test
    void shouldReadMqttListenersWithoutAnAdvertisedAddress() throws ConfigException {
        NodeConfig config = read(LISTENERS);
        String text = "127.0.0.1:7171,mqtt:mqtt=0.0.0.0:1883?connections.per.address=50000,web:MQTT_WS=127.0.0.1:8083";

        assertThat(config.network().listeners())
                .extracting(ListenerConfig::protocol)
                .containsExactly(Protocol.GRPC, Protocol.MQTT, Protocol.MQTT_WS);
        assertThat(config.network().listeners())
                .extracting(listener -> listener.admission().connectionsPerAddress())
                .containsExactly(null, 50_000, null);
        assertThat(config.unprotected(false)).containsExactly("listener mqtt at 0.0.0.0:1883");
        assertThat(withEnvironment(Map.of("VARVE_NODE_LISTENERS", text)).network())
                .isEqualTo(config.network());
    }

    @Test
    void shouldAllowPasswordsWithoutTlsOnlyWhereAListenerAsksForThem() throws ConfigException {
        String text = "127.0.0.1:7171,mqtt:mqtt=0.0.0.0:1883?auth=required&passwords.without.tls=on";
        String yaml = LISTENERS.replace("connections.per.address: 50_000", "passwords.without.tls: on");

        assertThat(withEnvironment(Map.of("VARVE_NODE_LISTENERS", text))
                        .network()
                        .listeners())
                .extracting(listener -> listener.policy().takesPlainPasswords())
                .containsExactly(false, true);
        assertThat(read(yaml).network().listeners())
                .extracting(listener -> listener.policy().takesPlainPasswords())
                .containsExactly(false, true, false);
        assertThatThrownBy(() ->
                        withEnvironment(Map.of("VARVE_NODE_LISTENERS", "127.0.0.1:7171?passwords.without.tls=on")))
                .isInstanceOf(ConfigException.class);
    }

    @Test
    void shouldTrustOnlyTheProxiesThatAListenerNames() throws ConfigException {
        String text = "127.0.0.1:7171,mqtt:mqtt=127.0.0.1:1883?trusted.proxies=10.0.0.0/24&trusted.proxies=::1";
        String yaml = LISTENERS.replace("connections.per.address: 50_000", "trusted.proxies: [10.0.0.0/24, \"::1\"]");
        NodeConfig config = withEnvironment(Map.of("VARVE_NODE_LISTENERS", text));
        List<String> named = List.of("10.0.0.0/24", "::1");

        assertThat(config.network().listeners())
                .extracting(listener -> listener.admission().proxies().networks())
                .containsExactly(List.of(), named);
        assertThat(config.unprotected(false)).contains("listener mqtt at 127.0.0.1:1883");
        assertThat(read(yaml).network().listeners())
                .extracting(listener -> listener.admission().proxies().networks())
                .containsExactly(List.of(), named, List.of());
        assertThat(problems(yaml.replace("::1", "balancer")))
                .singleElement()
                .asString()
                .contains("trusted.proxies", "'balancer'");
        assertThatThrownBy(() -> withEnvironment(Map.of("VARVE_NODE_LISTENERS", "127.0.0.1:7171?trusted.proxies=::1")))
                .isInstanceOf(ConfigException.class);
    }

    @Test
    void shouldProtectMqttListenersWhenSecurityIsOn() throws ConfigException {
        assertThat(read(LISTENERS.replace("security: open", "security: on"))
                        .network()
                        .listeners())
                .hasSize(3)
                .allMatch(listener -> listener.tls() && listener.mustLogIn());
    }

    @Test
    void shouldReadLimitsFromTheEnvironmentAndWriteOriginsAsBrowsersDo() throws ConfigException {
        MqttSettings mqtt = withEnvironment(Map.of(
                        "VARVE_NODE_MQTT_STATE_PARTITIONS", "4",
                        "VARVE_NODE_MQTT_MAX_CONNECTIONS", "10",
                        "VARVE_NODE_MQTT_MAX_SESSIONS", "20",
                        "VARVE_NODE_MQTT_MAX_PACKET_BYTES", "2KiB",
                        "VARVE_NODE_MQTT_MAX_IN_FLIGHT", "3",
                        "VARVE_NODE_MQTT_MAX_TOPIC_ALIASES", "0",
                        "VARVE_NODE_MQTT_MAX_KEEP_ALIVE_MS", "1m",
                        "VARVE_NODE_MQTT_MAX_SESSION_EXPIRY_MS", "100d",
                        "VARVE_NODE_MQTT_WEBSOCKET_ORIGINS", "https://App.example.com:443/, http://[::1]:8080"))
                .feature(MqttSettings.class);

        assertThat(mqtt.statePartitions()).isEqualTo(4);
        assertThat(mqtt.cores().sessions()).isEqualTo(20);
        assertThat(mqtt.devices())
                .isEqualTo(new DeviceLimits(
                        10, 2048, 3, 0, 60, 8_640_000, List.of("https://app.example.com", "http://[::1]:8080")));
    }

    @Test
    void shouldNameEveryInvalidValue() {
        assertThat(problems(LISTENERS.replace("50_000", "many") + """
                        max.batch.bytes: 64KiB
                        mqtt.max.packet.bytes: 128KiB
                        mqtt.max.keep.alive.ms: 60
                        mqtt.websocket.origins: [example.com]
                        """))
                .satisfiesExactly(
                        problem -> assertThat(problem)
                                .startsWith("listeners[1].connections.per.address must be a whole number"),
                        problem -> assertThat(problem).contains("(128 KiB) must not be above max.batch.bytes (64 KiB)"),
                        problem -> assertThat(problem).contains("whole seconds, as in 60s, but is 60 ms"),
                        problem -> assertThat(problem).contains("SCHEME://HOST", "'example.com'"));
    }

    @Test
    void shouldLowerTheDefaultPacketSizeToASmallBatchSize() throws ConfigException {
        assertThat(read(MINIMAL + "max.batch.bytes: 64KiB\n")
                        .feature(MqttSettings.class)
                        .devices()
                        .packetBytes())
                .isEqualTo(65_536);
    }

    @Test
    void shouldScaleConnectionsWithTheHeapAndLeaveFileDescriptorsToTheLogs() {
        assertThat(MqttKeys.defaultConnections(256L << 20, 1_048_576)).isEqualTo(20_000);
        assertThat(MqttKeys.defaultConnections(2048L << 20, 1_048_576)).isEqualTo(160_000);
        assertThat(MqttKeys.defaultConnections(2048L << 20, 65_536)).isEqualTo(49_152);
        assertThat(MqttKeys.defaultConnections(2048L << 20, 1024)).isEqualTo(512);
    }

    private static NodeConfig withEnvironment(Map<String, String> environment) throws ConfigException {
        return new ConfigReader(environment, new FakeTopicDefaults(), Features.SETTINGS)
                .read("node.yaml", OPEN)
                .config();
    }
}
