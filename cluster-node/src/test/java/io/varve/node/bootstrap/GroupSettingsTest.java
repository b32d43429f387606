// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.varve.kafka.fixture.TestConnection;
import java.nio.file.Path;
import java.time.Duration;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FindCoordinatorResponse;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The node's settings for groups reach Kafka's state machine, also where they are outside Kafka's default bounds. */
@Timeout(120)
class GroupSettingsTest {
    @AutoClose
    private static TestNode node;

    @AutoClose
    private static TestConnection kafka;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        node = TestNode.start(directory, """
                group.min.session.timeout.ms: 3s
                group.max.session.timeout.ms: 1h
                group.initial.rebalance.delay.ms: 0
                group.consumer.session.timeout.ms: 10m
                group.consumer.heartbeat.interval.ms: 30s
                listeners:
                - {name: public, bind: "127.0.0.1:0"}
                - {name: kafka, protocol: kafka, bind: "127.0.0.1:0"}
                """);
        kafka = new TestConnection(node.node().address("kafka").port());
        await().atMost(Duration.ofMinutes(1))
                .until(() ->
                        ((FindCoordinatorResponse) kafka.ask((short) 3, new FindCoordinatorRequestData().setKey("any")))
                                        .error()
                                == Errors.NONE);
    }

    @Test
    void shouldAdmitClassicMembersWithinTheConfiguredBounds() {
        assertThat(join(2_999)).isEqualTo(Errors.INVALID_SESSION_TIMEOUT);
        assertThat(join(3_000)).isEqualTo(Errors.NONE);
        assertThat(join(3_600_000)).isEqualTo(Errors.NONE);
        assertThat(join(3_600_001)).isEqualTo(Errors.INVALID_SESSION_TIMEOUT);
    }

    @Test
    void shouldRefuseBoundsThatAdmitNoMember(@TempDir Path directory) {
        assertThatThrownBy(() -> TestNode.config(directory, "group.max.session.timeout.ms: 5s"))
                .hasMessageContaining(
                        "group.min.session.timeout.ms (6000) must be at most group.max.session.timeout.ms (5000)");
    }

    private static Errors join(int sessionMillis) {
        var request = new JoinGroupRequestData()
                .setGroupId("group" + sessionMillis)
                .setProtocolType("connect")
                .setSessionTimeoutMs(sessionMillis)
                .setRebalanceTimeoutMs(60_000);
        request.protocols().add(new JoinGroupRequestData.JoinGroupRequestProtocol().setName("default"));
        return await().until(
                        () -> Errors.forCode(((JoinGroupResponseData)
                                        kafka.ask((short) 3, request).data())
                                .errorCode()),
                        error -> error != Errors.COORDINATOR_LOAD_IN_PROGRESS && error != Errors.NOT_COORDINATOR);
    }
}
