// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.DescribeMqttSessionResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.MqttRetainedListing;
import io.varve.proto.v1.MqttSessionState;
import io.varve.proto.v1.MqttShardDescription;
import java.util.List;
import org.junit.jupiter.api.Test;

class MqttReportTest {
    @Test
    void shouldDescribeAnOfflineSession() {
        var answer = DescribeMqttSessionResponse.newBuilder()
                .setShard(7)
                .setCoordinator(2)
                .setLastDisconnect("the keep-alive expired");
        answer.getSessionBuilder()
                .setClientId("sensor-42")
                .setState(MqttSessionState.MQTT_SESSION_STATE_OFFLINE)
                .setPrincipal("User:fleet")
                .setExpirySeconds(3600)
                .setDisconnectedAtMs(10_000)
                .setPending(1000)
                .setMorePending(true);
        answer.getWillBuilder()
                .setTopic("dev/42/status")
                .setQos(1)
                .setRetain(true)
                .setPayloadBytes(4)
                .setDelaySeconds(300);
        answer.addSubscriptionsBuilder()
                .setFilter("dev/42/cmd")
                .setQos(2)
                .setNoLocal(true)
                .setIdentifier(5);
        answer.addBacklogsBuilder().setTopic("commands").setPartition(3).setOldestOffset(17);

        assertThat(MqttReport.session(answer.build(), 100_000)).isEqualTo("""
                CLIENT-ID        sensor-42
                STATE            offline for 1m30s
                EXPIRES          in 58m30s
                USER             fleet
                LAST-DISCONNECT  the keep-alive expired
                WILL             4B to dev/42/status, QoS 1, retained, delayed by 5m
                IN-FLIGHT        0
                PENDING          1000+
                SHARD            7 on node 2

                SUBSCRIPTION  QOS  OPTIONS
                dev/42/cmd      2  no-local,id=5

                BACKLOG-IN  OLDEST-OFFSET
                commands:3             17
                """);
    }

    @Test
    void shouldEscapeEveryTextThatADeviceChooses() {
        String text = "a\u001b[2J\nforged\u202e";
        var answer = DescribeMqttSessionResponse.newBuilder().setLastDisconnect(text);
        answer.getSessionBuilder().setClientId(text).setPrincipal(text);
        answer.getWillBuilder().setTopic(text);
        answer.addSubscriptionsBuilder().setFilter(text);
        answer.addMembersBuilder().setClientId(text);
        var retained = MqttRetainedListing.newBuilder().setTopic(text).setClientId(text);

        assertThat(List.of(
                        MqttReport.session(answer.build(), 0),
                        MqttReport.sessions(List.of(answer.getSession()), 0),
                        MqttReport.retained(List.of(retained.build()), 0),
                        MqttReport.some("session", List.of(text))))
                .allSatisfy(
                        report -> assertThat(report).contains("forged").doesNotContain("\u001b", "\nforged", "\u202e"));
    }

    @Test
    void shouldShowNoCountsForAnUnavailableShard() {
        var available = MqttShardDescription.newBuilder()
                .setCoordinator(1)
                .setSessions(5)
                .setConnected(4)
                .setInFlight(1)
                .setPending(2);
        var unavailable = MqttShardDescription.newBuilder().setShard(1).setError(Error.getDefaultInstance());

        assertThat(MqttReport.shards(List.of(available.build(), unavailable.build())))
                .isEqualTo("""
                SHARD  COORDINATOR  SESSIONS  CONNECTED  RETAINED  BACKLOG  LAG  STATUS
                0                1         5          4         0        3  0ms  ok
                1                -         -          -         -        -    -  unavailable
                TOTAL                      5          4         0        3
                """);
    }
}
