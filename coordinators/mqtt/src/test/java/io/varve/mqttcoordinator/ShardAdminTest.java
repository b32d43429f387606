// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.mqttcoordinator.link.MqttStatus;
import io.varve.mqttcoordinator.link.MqttView;
import io.varve.mqttcoordinator.link.TopicOrigins;
import io.varve.mqttcoordinator.route.Routes;
import io.varve.proto.internal.v1.LinkRequest;
import io.varve.proto.internal.v1.LinkResponse;
import io.varve.proto.internal.v1.ShardAdminRequest;
import io.varve.proto.internal.v1.ShardAdminResponse;
import io.varve.proto.v1.DeleteMqttRetainedRequest;
import io.varve.proto.v1.DeleteMqttSessionsRequest;
import io.varve.proto.v1.DescribeMqttSessionRequest;
import io.varve.proto.v1.DescribeMqttSessionResponse;
import io.varve.proto.v1.DescribeMqttShardsRequest;
import io.varve.proto.v1.ListMqttRetainedRequest;
import io.varve.proto.v1.ListMqttSessionsRequest;
import io.varve.proto.v1.MqttBacklog;
import io.varve.proto.v1.MqttMessage;
import io.varve.proto.v1.MqttRetainedListing;
import io.varve.proto.v1.MqttSessionListing;
import io.varve.proto.v1.MqttSessionState;
import io.varve.proto.v1.MqttShardDescription;
import io.varve.proto.v1.MqttSharedMember;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ShardAdminTest {
    private static final MqttView HASHING = new MqttView(
            Collections.nCopies(TestCluster.NODES, MqttView.Leader.NONE),
            Routes.NONE,
            Map.of(),
            MqttView.PACKET_BYTES_MIN,
            TopicOrigins.NONE);

    private final TestCluster cluster = new TestCluster(1);
    private final TestDevice publisher = new TestDevice(cluster, "publisher").connectTo(0);

    @Test
    void shouldListTheSessionsOfAPrefixPageByPage() {
        List<String> sensors = namesOfShard(1, "sensor-", 5);
        Stream.of(namesOfShard(1, "a", 1), sensors, namesOfShard(1, "z", 1))
                .flatMap(List::stream)
                .forEach(id -> new TestDevice(cluster, id).connectTo(2));
        var request = ListMqttSessionsRequest.newBuilder().setPrefix("sensor-").setPageSize(3);

        ShardAdminResponse first = ask(1, admin().setListSessions(request));
        ShardAdminResponse second = ask(1, admin().setListSessions(request.setPageToken(first.getContinueAfter())));

        assertThat(first.getSessionsList())
                .extracting(MqttSessionListing::getClientId)
                .isEqualTo(sensors.subList(0, 3));
        assertThat(second.getSessionsList())
                .extracting(MqttSessionListing::getClientId)
                .isEqualTo(sensors.subList(3, 5));
        assertThat(second.getContinueAfter()).isEmpty();
    }

    @Test
    void shouldDescribeAConnectionAndThenTheBacklogOfTheOfflineSession() {
        publish(TestDevice.message("a", "before", 1));
        TestDevice device = new TestDevice(cluster, "device").withWill("gone", 7);
        device.connect.setAddress("192.0.2.1:5000");
        device.connectTo(2).subscribe("a", 1);

        DescribeMqttSessionResponse online = describe("device").getSession();
        device.close(true);
        cluster.run(100);
        publish(TestDevice.message("a", "one", 1));
        publish(TestDevice.message("a", "two", 1));
        cluster.run(500);
        DescribeMqttSessionResponse offline = describe("device").getSession();

        assertThat(online.getSession().getNodeId()).isEqualTo(2);
        assertThat(online.getSession().getAddress()).isEqualTo("192.0.2.1:5000");
        assertThat(online.getWill().getDelaySeconds()).isEqualTo(7);
        assertThat(online.getBacklogsList()).isEmpty();
        assertThat(offline.getSession().getState()).isEqualTo(MqttSessionState.MQTT_SESSION_STATE_OFFLINE);
        assertThat(offline.getSession().getPending()).isEqualTo(2);
        assertThat(offline.getLastDisconnect()).isEqualTo("the test closed it");
        assertThat(offline.getBacklogsList())
                .extracting(MqttBacklog::getOldestOffset)
                .containsExactly(1L);
    }

    @Test
    void shouldDisconnectTheClientOfADeletedSessionAndPublishItsWillOnce() {
        String id = namesOfShard(1, "device", 1).get(0);
        TestDevice device =
                new TestDevice(cluster, id).withWill("gone", 600).connectTo(2).subscribe("a", 1);

        assertThat(deleteSession(id)).containsExactly(id);
        cluster.crash(1);
        cluster.run(20_000);

        assertThat(device.closeReason).isEqualTo(0x98);
        assertThat(cluster.loggedPayloads()).containsExactly("gone");
        assertThat(describe(id).hasSession()).isFalse();
        assertThat(deleteSession(id)).isEmpty();
        assertThat(cluster.sum(MqttStatus::filters)).isZero();
        assertThat(device.connectTo(0).sessionPresent).isFalse();
    }

    @Test
    void shouldEndASharedSubscriptionOnlyWithItsMembers() {
        String group = "$share/g/jobs";
        Stream.of("b", "a")
                .forEach(id -> new TestDevice(cluster, id).connectTo(1).subscribe(group, 1));

        assertThat(deleteSession(group)).isEmpty();
        assertThat(describe(group).getSession().getMembersList())
                .extracting(MqttSharedMember::getClientId)
                .containsExactly("a", "b");

        deleteSession("a");
        deleteSession("b");
        cluster.run(2000);

        assertThat(describe(group).hasSession()).isFalse();
    }

    @Test
    void shouldNotRestoreADeletedRetainedMessageWhenItsShardReloads() {
        List<String> names = namesOfShard(2, "status/", 2);
        cluster.run(500);
        for (String name : names) {
            publish(TestDevice.message(name, name, 1).setRetain(true));
        }
        cluster.crash(2); // The next coordinator has not replayed the messages when the deletion arrives.

        var request =
                DeleteMqttRetainedRequest.newBuilder().addTopics(names.get(1)).addTopics("absent");
        assertThat(ask(2, admin().setDeleteRetained(request)).getDeletedList()).containsExactly(names.get(1));
        cluster.crash(cluster.shards.get(2).leader);
        TestDevice subscriber =
                new TestDevice(cluster, "subscriber").connectTo(1).subscribe("#", 1);
        cluster.run(3000);

        assertThat(subscriber.payloads()).containsExactly(names.get(0));
    }

    @Test
    void shouldEndAPageOfRetainedMessagesAfterABoundedNumberOfNames() {
        List<String> names = namesOfShard(0, "dev/", 2100);
        names.forEach(
                name -> publisher.publish(TestDevice.message(name, "up", 1).setRetain(true)));
        cluster.runUntil(() -> cluster.sum(MqttStatus::retained) == names.size());
        String last = names.get(names.size() - 1);
        var request = ListMqttRetainedRequest.newBuilder()
                .setFilter(last.replace("dev", "+"))
                .setPageSize(10);

        ShardAdminResponse first = ask(0, admin().setListRetained(request));
        ShardAdminResponse second = ask(0, admin().setListRetained(request.setPageToken(first.getContinueAfter())));

        assertThat(first.getRetainedList()).isEmpty();
        assertThat(second.getRetainedList())
                .extracting(MqttRetainedListing::getTopic)
                .containsExactly(last);
        assertThat(second.getContinueAfter()).isEmpty();
    }

    @Test
    void shouldFindTheOldestBacklogInALaterSliceAndAnswerOtherRequestsMeanwhile() {
        int shard = (HASHING.shardOf("publisher") + 1) % TestCluster.NODES;
        List<String> ids = namesOfShard(shard, "sensor-", 2500);
        ids.subList(1, 2499).forEach(id -> new TestDevice(cluster, id).open(0));
        for (String id : List.of(ids.get(2499), ids.get(0))) {
            new TestDevice(cluster, id).connectTo(0).subscribe("a", 1).close(true);
            cluster.run(100);
            publish(TestDevice.message("a", "command", 1));
        }
        cluster.run(500);

        var survey = send(shard, admin().setDescribeShard(DescribeMqttShardsRequest.getDefaultInstance()));
        var overtook = send(
                        shard,
                        admin().setListSessions(
                                        ListMqttSessionsRequest.newBuilder().setPageSize(1)))
                .thenApply(page -> !survey.isDone());
        cluster.runUntil(survey::isDone);

        MqttShardDescription found = survey.join().getAdmin().getShard();
        assertThat(overtook).isCompletedWithValue(true);
        assertThat(found.getSessions()).isEqualTo(2500);
        assertThat(found.getConnected()).isEqualTo(2498);
        assertThat(found.getPending()).isEqualTo(3);
        assertThat(found.getOldestBacklogsList())
                .extracting(MqttBacklog::getClientId)
                .containsExactly(ids.get(2499));
    }

    private static List<String> namesOfShard(int shard, String prefix, int count) {
        return IntStream.iterate(0, i -> i + 1)
                .mapToObj(i -> prefix + i)
                .filter(name -> HASHING.shardOf(name) == shard)
                .limit(count)
                .sorted()
                .toList();
    }

    private void publish(MqttMessage.Builder message) {
        publisher.publish(message);
        cluster.runUntil(publisher.unacknowledged::isEmpty);
    }

    private ShardAdminResponse describe(String clientId) {
        return ask(
                HASHING.shardOf(clientId),
                admin().setDescribeSession(
                                DescribeMqttSessionRequest.newBuilder().setClientId(clientId)));
    }

    private List<String> deleteSession(String clientId) {
        var request = DeleteMqttSessionsRequest.newBuilder().addClientIds(clientId);
        return ask(HASHING.shardOf(clientId), admin().setDeleteSessions(request))
                .getDeletedList();
    }

    private static ShardAdminRequest.Builder admin() {
        return ShardAdminRequest.newBuilder();
    }

    private CompletableFuture<LinkResponse> send(int shard, ShardAdminRequest.Builder request) {
        return cluster.nodes[0].ask(shard, LinkRequest.newBuilder().setAdmin(request));
    }

    private ShardAdminResponse ask(int shard, ShardAdminRequest.Builder request) {
        CompletableFuture<LinkResponse> response = send(shard, request);
        cluster.runUntil(response::isDone);
        assertThat(response.join().getStatus()).as(response.join().getWhy()).isEqualTo(LinkResponse.Status.STATUS_OK);
        return response.join().getAdmin();
    }
}
