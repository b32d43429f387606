// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ListMqttRetainedResponse;
import io.varve.proto.v1.ListMqttSessionsResponse;
import io.varve.proto.v1.MqttSessionState;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class AdminMqttTest extends NodeFixture {

    @Test
    void shouldJoinThePagesOfSessionsAndReportEachUnavailableShardOnce() {
        var first = ListMqttSessionsResponse.newBuilder().setNextPageToken("a").addErrors(unavailable("3"));
        first.addSessionsBuilder()
                .setClientId("a")
                .setState(MqttSessionState.MQTT_SESSION_STATE_CONNECTED)
                .setNodeId(2)
                .setAddress("192.0.2.1:5000");
        var second = ListMqttSessionsResponse.newBuilder()
                .addErrors(unavailable("3"))
                .addErrors(unavailable("4"));
        second.addSessionsBuilder()
                .setClientId("b")
                .setState(MqttSessionState.MQTT_SESSION_STATE_OFFLINE)
                .setDisconnectedAtMs(5)
                .setExpirySeconds(60)
                .setInFlight(1)
                .setPending(9);
        node.mqtt.sessions.putAll(Map.of("", first.build(), "a", second.build()));

        Listed<MqttSession> listed = client.admin().mqtt().listSessions("").join();

        assertThat(listed.errors()).hasSize(2);
        assertThat(listed.found().get(0).connection()).contains(new MqttSession.Connection(2, "192.0.2.1:5000"));
        assertThat(listed.found())
                .hasSize(2)
                .endsWith(new MqttSession(
                        "b",
                        MqttSession.State.OFFLINE,
                        "",
                        Optional.empty(),
                        Optional.of(Instant.ofEpochMilli(5)),
                        Duration.ofMinutes(1),
                        0,
                        new MqttSession.Backlog(1, 9, false)));
    }

    @Test
    void shouldContinueAfterAnEmptyPageOfRetainedMessages() {
        var last = ListMqttRetainedResponse.newBuilder();
        last.addMessagesBuilder().setTopic("z/status").setQos(1).setPayloadBytes(2);
        node.mqtt.retained.put(
                "", ListMqttRetainedResponse.newBuilder().setNextPageToken("m").build());
        node.mqtt.retained.put("m", last.build());

        assertThat(client.admin().mqtt().listRetained("+/status").join().all())
                .containsExactly(
                        new MqttRetainedMessage("z/status", 1, 2, Optional.empty(), Instant.EPOCH, Optional.empty()));
    }

    private static Error.Builder unavailable(String shard) {
        return Error.newBuilder()
                .setReason(ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE)
                .putMetadata("shard", shard);
    }
}
