// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.fixture.TestImage;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.ConfigValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ListenerNoticesTest {

    private static final ConfigValue GRPC = setting("listeners.public", "bind 0.0.0.0:7171, advertised log:7171");
    private static final ConfigValue MQTT = setting("listeners.mqtt", "mqtt, bind 0.0.0.0:1883");
    private static final ConfigValue WEB_SOCKET = setting("listeners.web", "mqtt-ws, bind 0.0.0.0:8083");
    private static final ConfigValue REGISTRY = setting("listeners.schemas", "schema-registry, bind 0.0.0.0:8081");

    private final TestImage image = new TestImage().nodes(1, 2, 3);
    private final Map<Integer, List<ConfigValue>> settings = new HashMap<>();
    private final List<Integer> asked = new ArrayList<>();

    @Test
    void shouldNameEachProtocolThatANodeLacksAndTheRemedy() {
        settings.put(1, List.of(GRPC, MQTT, WEB_SOCKET, REGISTRY));
        settings.put(2, List.of(GRPC, MQTT, WEB_SOCKET, REGISTRY));
        settings.put(3, List.of(GRPC, WEB_SOCKET));

        List<ClusterProblem> notices = notices();

        assertThat(notices)
                .extracting(ClusterProblem::getMessage)
                .satisfiesExactly(
                        first -> assertThat(first).startsWith("node 3 has no mqtt listener, unlike nodes 1"),
                        second -> assertThat(second).startsWith("node 3 has no schema-registry listener"));
        assertThat(notices).allSatisfy(notice -> {
            assertThat(notice.getReason()).isEqualTo("LISTENER_MISSING");
            assertThat(notice.getSubject()).isEqualTo("broker=3");
            assertThat(notice.getNextStep()).contains("add the listener", ".env");
        });
    }

    @Test
    void shouldAcceptAnyNameAndPortForTheSameProtocol() {
        settings.put(1, List.of(GRPC, MQTT));
        settings.put(2, List.of(GRPC, setting("listeners.devices", "mqtt, TLS, with login, bind 0.0.0.0:8883")));
        settings.put(3, List.of(GRPC, MQTT));

        assertThat(notices()).isEmpty();
    }

    @Test
    void shouldTakeNoOtherSettingForAListener() {
        settings.put(1, List.of(GRPC, setting("node.rack", "mqtt, east")));
        settings.put(2, List.of(GRPC));
        settings.put(3, List.of(GRPC));

        assertThat(notices()).isEmpty();
    }

    @Test
    void shouldLeaveOutANodeThatDoesNotAnswer() {
        settings.put(1, List.of(GRPC, MQTT));
        settings.put(3, List.of(GRPC));

        assertThat(notices()).extracting(ClusterProblem::getSubject).containsExactly("broker=3");
    }

    @Test
    void shouldNotWaitForANodeThatIsFencedOrStalled() {
        image.node(2, true).stalled(3);
        settings.put(1, List.of(GRPC, MQTT));

        assertThat(notices()).isEmpty();
        assertThat(asked).containsExactly(1);
    }

    private List<ClusterProblem> notices() {
        return ListenerNotices.of(image.get(), node -> {
                    asked.add(node);
                    List<ConfigValue> values = settings.get(node);
                    return values == null
                            ? CompletableFuture.failedFuture(new IOException("no response"))
                            : CompletableFuture.completedFuture(values);
                })
                .join();
    }

    private static ConfigValue setting(String name, String value) {
        return ConfigValue.newBuilder().setName(name).setValue(value).build();
    }
}
