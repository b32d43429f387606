// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.error.BrokerException;
import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.fixture.TestProducer;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.MetadataRecord.MqttRouteRecord;
import io.varve.metadata.image.MetadataRecord.MqttRouteRemovedRecord;
import io.varve.metadata.image.MqttRoute;
import io.varve.metadata.image.MqttRoute.Direction;
import io.varve.metadata.image.PartitionImage;
import io.varve.mqttcoordinator.MqttNode;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribeClusterRequest;
import io.varve.proto.v1.DescribeClusterResponse;
import io.varve.proto.v1.DescribeMqttSessionResponse;
import io.varve.proto.v1.DescribeMqttShardsResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ExplainResponse;
import io.varve.proto.v1.MqttBacklog;
import io.varve.proto.v1.MqttSessionState;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The partitions and transactions are real, and the tests write the answers of the shards. */
@Timeout(60)
class MqttDiagnosticsTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final long HOUR_MILLIS = 3_600_000;

    private final TestDataPlane data;
    private final TestBroker node;
    private final MqttDiagnostics diagnostics;
    private final DescribeMqttShardsResponse.Builder shards = DescribeMqttShardsResponse.newBuilder();
    private final DescribeMqttSessionResponse.Builder session = DescribeMqttSessionResponse.newBuilder();
    private Supplier<CompletableFuture<DescribeMqttShardsResponse>> shardsAnswer =
            () -> completedFuture(shards.build());
    private Supplier<CompletableFuture<DescribeMqttSessionResponse>> sessionAnswer =
            () -> completedFuture(session.build());
    private volatile long nowMillis;

    MqttDiagnosticsTest(@TempDir Path path) {
        data = new TestDataPlane(path);
        node = new TestBroker(data);
        diagnostics = new MqttDiagnostics(
                new MqttDiagnostics.Shards(
                        (caller, request) -> shardsAnswer.get(), (caller, request) -> sessionAnswer.get()),
                data.plane.queries(),
                new TransactionExplanations(node.broker.transactions(), data.plane.queries(), () -> nowMillis, TIMEOUT),
                data.security.control,
                Runnable::run,
                () -> nowMillis);
        session.getSessionBuilder()
                .setClientId("lamp")
                .setState(MqttSessionState.MQTT_SESSION_STATE_CONNECTED)
                .setNodeId(2)
                .setPrincipal("User:ann")
                .setAddress("127.0.0.1")
                .setSubscriptionCount(1);
        session.setReceiveMaximum(10).addSubscriptionsBuilder().setFilter("dev/#");
    }

    @AfterEach
    void close() {
        node.close();
        data.close();
    }

    @Test
    void shouldAskNoShardAndReportNothingUntilMqttIsUsed() {
        shardsAnswer = () -> {
            throw new AssertionError("the shards were asked");
        };
        assertThat(explain("").getProblemsList()).isEmpty();
        only("MQTT_NOT_USED", explain("").getNoticesList());

        data.image.topic("mqtt");
        assertThat(problem("", "MQTT_NO_ROUTE").getMessage()).contains("the existing topic mqtt");
        assertThat(notices()).isEmpty();
    }

    @Test
    void shouldFindNothingInAServiceAndASessionThatWork() {
        useMqtt();
        shards.addShardsBuilder().setSessions(3).setConnected(1).setRetained(2).setDispatchLagMs(500);

        assertThat(notices()).isEmpty();
        assertThat(explain(""))
                .isEqualTo(ExplainResponse.newBuilder()
                        .setSummary(
                                "MQTT has 1 route, 1 connected client, 3 sessions, 0 subscriptions and 2 retained messages")
                        .build());
        assertThat(explain("lamp"))
                .isEqualTo(ExplainResponse.newBuilder()
                        .setSummary(
                                "MQTT client \"lamp\" is connected to node 2, with 1 subscription, 0 messages in flight and 0 pending")
                        .build());
    }

    @Test
    void shouldReportARouteWithoutItsTopicAsANoticeOfTheHealthCheck() {
        route("dev/{key}/cmd", "commands", Direction.OUT);

        DescribeClusterResponse health = node.broker
                .diagnostics()
                .describeCluster(Caller.cluster(), DescribeClusterRequest.getDefaultInstance())
                .join();

        assertThat(health.getProblemsList()).noneMatch(one -> one.getReason().startsWith("MQTT"));
        assertThat(health.getNoticesList()).contains(problem("", "MQTT_ROUTE_WITHOUT_TOPIC"));
        useMqtt();
        assertThat(problem("lamp", "MQTT_ROUTE_WITHOUT_TOPIC").getNextStep())
                .contains(
                        "`varve mqtt route remove 'dev/{key}/cmd'`",
                        "`varve mqtt route add --direction out 'dev/{key}/cmd' commands`");
    }

    @Test
    void shouldNameTheTransactionThatBlocksARouteUntilItEnds() {
        useMqtt();
        TestProducer producer = new TestProducer(data, "billing-7");
        producer.send(1, 10);
        nowMillis = data.partition(1)
                        .openTransactions()
                        .join()
                        .transactions()
                        .get(0)
                        .startMillis()
                + 9_000;
        assertThat(notices()).isEmpty();

        nowMillis += 1_000;
        assertThat(only("MQTT_ROUTE_BLOCKED", notices()).getNextStep()).contains("`varve transaction abort billing-7`");
        problem("lamp", "MQTT_ROUTE_BLOCKED");

        producer.end(false);
        assertThat(notices()).isEmpty();
    }

    @Test
    void shouldNameTheSessionThatIsNearestToRetention() {
        useMqtt();
        data.configure("retention.ms", Long.toString(100 * HOUR_MILLIS));
        shards.addShardsBuilder().addOldestBacklogs(backlog("newer", 2));
        shards.addShardsBuilder().addOldestBacklogs(backlog("Ann's lamp", 0));
        nowMillis = fill() + 79 * HOUR_MILLIS;
        assertThat(notices()).isEmpty();

        nowMillis += HOUR_MILLIS;

        ClusterProblem found = only("MQTT_RETENTION_NEAR", notices());
        assertThat(found.getMessage()).contains("\"Ann's lamp\" in orders:0 is 80 h old", "after 100 h");
        assertThat(found.getNextStep()).contains("`varve mqtt session delete 'Ann'\\''s lamp'`");
        data.configure("retention.ms", "-1");
        assertThat(notices()).isEmpty();
    }

    @Test
    void shouldWarnOfABacklogThatNearsTheRetainedBytes() {
        useMqtt();
        shards.addShardsBuilder().addOldestBacklogs(backlog("lamp", 0));
        nowMillis = fill();
        long bytes = data.partition(0).status().positions().sizeBytes();
        data.configure("retention.bytes", Long.toString(2 * bytes));
        assertThat(notices()).isEmpty();

        data.configure("retention.bytes", Long.toString(bytes + 1));

        assertThat(only("MQTT_RETENTION_NEAR", notices()).getNextStep()).contains("retention.bytes=SIZE");
    }

    @Test
    void shouldKeepControlCharactersOfAClientIdOutOfFindings() {
        var deleted = new MqttFindings.Backlog(backlog("a\n\u001b[2J", 0), -1, 0, true);

        ClusterProblem found =
                only("MQTT_BACKLOG_DELETED", MqttFindings.endangered(data.image.get(), List.of(deleted, deleted)));

        assertThat(found.getMessage()).contains("\"a\\u000a\\u001b[2J\"");
        assertThat(found.getNextStep()).contains("`varve mqtt session delete CLIENT_ID`");
    }

    @Test
    void shouldReportUnavailableAndLaggingShards() {
        useMqtt();
        shards.addShardsBuilder().setCoordinator(1).setDispatchLagMs(45_000);
        shards.addShardsBuilder()
                .setCoordinator(2)
                .setError(ErrorReasons.error(ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE, "no answer"));

        ClusterProblem found = only("MQTT_SHARD_UNAVAILABLE", notices());

        assertThat(found.getMessage()).contains("1 of the 2 MQTT shards", "no answer");
        assertThat(found.getNextStep()).contains("`varve why 2`");
        assertThat(explain("").getProblemsList())
                .extracting(ClusterProblem::getReason)
                .containsExactly("MQTT_SHARD_UNAVAILABLE", "MQTT_DELIVERY_BEHIND");
    }

    @Test
    void shouldFinishTheHealthCheckWhenTheShardsFailOrNeverAnswer() {
        useMqtt();
        route("cmd", "commands", Direction.OUT);

        shardsAnswer = CompletableFuture::new;
        only(
                "MQTT_ROUTE_WITHOUT_TOPIC",
                diagnostics
                        .notices(Caller.cluster(), data.image.get(), Duration.ofMillis(50))
                        .join());
        shardsAnswer = () -> failure(ErrorReason.ERROR_REASON_REQUEST_TIMED_OUT);
        only("MQTT_ROUTE_WITHOUT_TOPIC", notices());
    }

    @Test
    void shouldExplainAMissingSessionOrCoordinatorInsteadOfFailing() {
        problem("lamp", "MQTT_SESSION_NOT_FOUND");
        useMqtt();
        sessionAnswer = () -> failure(ErrorReason.ERROR_REASON_RESOURCE_NOT_FOUND);
        problem("lamp", "MQTT_SESSION_NOT_FOUND");
        sessionAnswer = () -> failure(ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE);
        problem("lamp", "MQTT_SHARD_UNAVAILABLE");
    }

    @Test
    void shouldSayWhyAndSinceWhenAClientIsOffline() {
        useMqtt();
        session.setLastDisconnect("keep-alive")
                .getSessionBuilder()
                .setState(MqttSessionState.MQTT_SESSION_STATE_OFFLINE)
                .setDisconnectedAtMs(1_000)
                .setExpirySeconds(90);
        nowMillis = 31_000;

        ClusterProblem found = problem("lamp", "MQTT_CLIENT_OFFLINE");

        assertThat(found.getMessage()).contains("keep-alive");
        assertThat(found.getSinceMs()).isEqualTo(30_000);
        assertThat(found.getNextStep()).endsWith("another 60 s");
    }

    @Test
    void shouldTellASlowClientFromOneWithAFullWindow() {
        useMqtt();
        nowMillis = fill() + 20_000;
        session.addBacklogs(backlog("lamp", 0))
                .getSessionBuilder()
                .setInFlight(9)
                .setPending(1);
        assertThat(problem("lamp", "MQTT_CLIENT_BEHIND").getMessage()).contains("20 s old");

        session.getSessionBuilder().setInFlight(10);
        problem("lamp", "MQTT_WINDOW_FULL");
    }

    @Test
    void shouldFindWhatKeepsMessagesFromASubscription() {
        useMqtt();
        route("dev/{key}/telemetry", TestDataPlane.NAME, Direction.IN);
        only("MQTT_ROUTE_INWARD", explain("lamp").getNoticesList());

        data.leader(1, PartitionImage.NO_LEADER);
        assertThat(problem("lamp", "MQTT_TOPIC_UNAVAILABLE").getNextStep()).contains("`varve why topic/orders`");

        data.image.plus(new MqttRouteRemovedRecord("#"));
        assertThat(problem("lamp", "MQTT_SUBSCRIPTION_WITHOUT_ROUTE").getNextStep())
                .isEqualTo("`varve mqtt route add 'dev/#' TOPIC`");

        session.clearSubscriptions();
        only("MQTT_NO_SUBSCRIPTIONS", explain("lamp").getNoticesList());
    }

    @Test
    void shouldNameThePermissionThatASubscriptionHasLost() {
        useMqtt();
        data.security.enforce();
        assertThat(problem("lamp", "MQTT_SUBSCRIPTION_DENIED").getNextStep())
                .isEqualTo("`varve acl allow ann read 'mqtt:dev/#'`");

        data.security.allow("ann", Operation.OPERATION_READ, Resource.RESOURCE_MQTT_TOPIC, "dev/#");
        assertThat(explain("lamp").getProblemsList()).isEmpty();

        data.security.deny("ann", Operation.OPERATION_READ, Resource.RESOURCE_MQTT_TOPIC, "#");
        assertThat(problem("lamp", "MQTT_SUBSCRIPTION_DENIED").getNextStep()).startsWith("remove the ACL");
    }

    @Test
    void shouldReportRefusedSubscriptionsAndDroppedMessages() {
        useMqtt();
        session.setRefusedSubscriptions(50).setSubscriptionLimit("mqtt.max.subscriptions, which is 100");
        session.setDroppedMessages(7);

        assertThat(problem("lamp", "MQTT_SUBSCRIPTION_REFUSED").getMessage())
                .contains("50 subscriptions", "mqtt.max.subscriptions, which is 100");
        assertThat(only("MQTT_MESSAGES_DROPPED", explain("lamp").getNoticesList())
                        .getMessage())
                .contains("7 messages");
    }

    private void useMqtt() {
        data.image.topic(MqttNode.STATE_TOPIC).partition(MqttNode.STATE_TOPIC, 2, List.of(1, 2), List.of(1, 2));
        route("#", TestDataPlane.NAME, Direction.BOTH);
    }

    private void route(String filter, String topic, Direction direction) {
        data.image.plus(
                new MqttRouteRecord(0, new MqttRoute(filter, TestImage.topicId(topic), topic, direction, List.of())));
    }

    /** Appends three records to partition 0, and returns the timestamp of the first. */
    private long fill() {
        data.fill(0, 3, 10);
        var first = OffsetQuery.newBuilder()
                .setTopic(TestDataPlane.NAME)
                .setOffset(0)
                .build();
        return data.plane.queries().find(List.of(first), TIMEOUT).join().get(0).getTimestampMs();
    }

    private static MqttBacklog backlog(String clientId, long offset) {
        return MqttBacklog.newBuilder()
                .setClientId(clientId)
                .setTopic(TestDataPlane.NAME)
                .setOldestOffset(offset)
                .build();
    }

    private static <T> CompletableFuture<T> failure(ErrorReason reason) {
        return CompletableFuture.failedFuture(new BrokerException(reason, "a failure"));
    }

    private List<ClusterProblem> notices() {
        return diagnostics.notices(Caller.cluster(), data.image.get(), TIMEOUT).join();
    }

    private ExplainResponse explain(String clientId) {
        ExplainResponse response = diagnostics
                .explain(Caller.cluster(), data.image.get(), clientId, TIMEOUT)
                .join();
        assertThat(response.getSummary()).startsWith("MQTT ");
        return response;
    }

    private ClusterProblem problem(String clientId, String reason) {
        return only(reason, explain(clientId).getProblemsList());
    }

    private static ClusterProblem only(String reason, List<ClusterProblem> found) {
        assertThat(found).extracting(ClusterProblem::getReason).containsExactly(reason);
        return found.get(0);
    }
}
