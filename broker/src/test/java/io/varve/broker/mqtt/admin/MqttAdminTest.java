// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.mqtt.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.error.BrokerException;
import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.mqtt.MqttViews;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.PartitionImage;
import io.varve.mqttcoordinator.MqttNode;
import io.varve.mqttcoordinator.link.MqttView;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.LinkResponse;
import io.varve.proto.internal.v1.ShardAdminResponse;
import io.varve.proto.v1.DeleteMqttRetainedRequest;
import io.varve.proto.v1.DeleteMqttSessionsRequest;
import io.varve.proto.v1.DeleteMqttSessionsResponse;
import io.varve.proto.v1.DescribeMqttSessionRequest;
import io.varve.proto.v1.DescribeMqttSessionResponse;
import io.varve.proto.v1.DescribeMqttShardsRequest;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ListMqttRetainedRequest;
import io.varve.proto.v1.ListMqttRetainedResponse;
import io.varve.proto.v1.ListMqttSessionsRequest;
import io.varve.proto.v1.ListMqttSessionsResponse;
import io.varve.proto.v1.MqttBacklog;
import io.varve.proto.v1.MqttDeletion;
import io.varve.proto.v1.MqttShardDescription;
import io.varve.proto.v1.Outcome;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class MqttAdminTest {
    @AutoClose
    private final TestBroker node = new TestBroker(new TestImage().nodes(1, 2), false, 1);

    private final MqttAdmin admin = node.broker.mqtt();
    private final Caller root = Caller.cluster();

    static Error refusal(CompletableFuture<?> call) {
        Throwable failure = call.handle((answer, thrown) -> thrown).join();
        assertThat(BrokerException.unwrap(failure)).isInstanceOf(BrokerException.class);
        return BrokerException.errorOf(failure);
    }

    @Test
    void shouldFindNothingAndCreateNothingBeforeTheFirstDevice() {
        assertThat(admin.listSessions(root, ListMqttSessionsRequest.getDefaultInstance())
                        .join())
                .isEqualTo(ListMqttSessionsResponse.getDefaultInstance());
        assertThat(admin.listRetained(root, ListMqttRetainedRequest.getDefaultInstance())
                        .join())
                .isEqualTo(ListMqttRetainedResponse.getDefaultInstance());
        assertThat(shards()).isEmpty();
        assertThat(refusal(describe("a\nb")).getMessage())
                .startsWith("there is no MQTT session")
                .doesNotContain("\n");
        assertThat(deleteSessions(List.of("a")).join().getResults(0).getError().getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_RESOURCE_NOT_FOUND);
        assertThat(node.commands).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 7, 1000})
    void shouldListEverySessionOnceAndInOrderWhereverTheShardsEndTheirPages(int pageSize) {
        leaders(1, 2, 1);
        Random random = new Random(pageSize);
        List<TreeSet<String>> held = List.of(new TreeSet<>(), new TreeSet<>(), new TreeSet<>());
        IntStream.range(0, 300).forEach(i -> held.get(random.nextInt(3)).add("id" + i));
        node.mqttShards = (shard, link) -> {
            ListMqttSessionsRequest asked = link.getAdmin().getListSessions();
            ShardAdminResponse.Builder page = ShardAdminResponse.newBuilder();
            for (String id : held.get(shard).tailSet(asked.getPageToken(), false)) {
                page.addSessionsBuilder().setClientId(id);
                if (page.getSessionsCount() == asked.getPageSize() || random.nextInt(10) == 0) {
                    return ok(page.setContinueAfter(id));
                }
            }
            return ok(page);
        };

        List<String> listed = new ArrayList<>();
        var request = ListMqttSessionsRequest.newBuilder().setPageSize(pageSize);
        do {
            ListMqttSessionsResponse page =
                    admin.listSessions(root, request.build()).join();
            assertThat(page.getSessionsCount()).isLessThanOrEqualTo(pageSize);
            page.getSessionsList().forEach(session -> listed.add(session.getClientId()));
            request.setPageToken(page.getNextPageToken());
        } while (!request.getPageToken().isEmpty());

        assertThat(listed).hasSize(300).isSorted().doesNotHaveDuplicates();
    }

    @Test
    void shouldNameTheUnavailableShardsAndReportTheOthers() {
        node.image.topic("commands");
        leaders(1, 2, PartitionImage.NO_LEADER);
        ShardAdminResponse.Builder answer = ShardAdminResponse.newBuilder();
        Stream.of("commands", "deleted")
                .forEach(topic -> answer.getShardBuilder()
                        .addOldestBacklogsBuilder()
                        .setTopicId(Uuids.toBytes(TestImage.topicId(topic))));
        answer.addRetainedBuilder().setTopic("a");
        node.mqttShards = (shard, link) -> shard == 0 ? ok(answer) : loading();

        List<MqttShardDescription> shards = shards();
        ListMqttRetainedResponse retained = admin.listRetained(root, ListMqttRetainedRequest.getDefaultInstance())
                .join();

        assertThat(shards).extracting(MqttShardDescription::getCoordinator).containsExactly(1, 2, 0);
        assertThat(shards)
                .extracting(shard -> shard.getError().getMessage())
                .containsExactly(
                        "",
                        "MQTT shard 1 on node 2 is unavailable: it is loading",
                        "MQTT shard 2 is unavailable: its partition has no leader");
        assertThat(shards.get(0).getOldestBacklogsList())
                .extracting(MqttBacklog::getTopic)
                .containsExactly("commands");
        assertThat(retained.getMessagesList()).hasSize(1);
        assertThat(retained.getErrorsList())
                .containsExactly(shards.get(1).getError(), shards.get(2).getError());
    }

    @Test
    void shouldNotReportASessionOfASilentShardAsMissing() {
        leaders(2);
        node.mqttShards = (shard, link) -> new CompletableFuture<>();

        assertThat(refusal(describe("a")).getMessage())
                .startsWith("MQTT shard 0 on node 2 is unavailable: it did not answer");
    }

    @Test
    void shouldReportEachDeletionInTheOrderOfTheRequest() {
        leaders(1, 2);
        MqttView view = MqttViews.of(node.image.get());
        List<String> ids = IntStream.range(0, 20).mapToObj(i -> "id" + i).toList();
        node.mqttShards = (shard, link) -> shard == 0
                ? ok(ShardAdminResponse.newBuilder()
                        .addAllDeleted(link.getAdmin().getDeleteSessions().getClientIdsList()))
                : loading();

        List<MqttDeletion> results = deleteSessions(ids).join().getResultsList();

        assertThat(results).extracting(MqttDeletion::getName).isEqualTo(ids);
        assertThat(results)
                .allMatch(one -> one.hasError() == (view.shardOf(one.getName()) == 1))
                .filteredOn(MqttDeletion::hasError)
                .extracting(one -> one.getError().getOutcome())
                .containsOnly(Outcome.OUTCOME_INDETERMINATE);
        assertThat(node.security.audit)
                .filteredOn(line -> line.contains("deleted MQTT session id"))
                .hasSameSizeAs(results.stream().filter(one -> !one.hasError()).toList());
    }

    @Test
    void shouldRefuseInvalidAndOversizedRequests() {
        Map<String, CompletableFuture<?>> calls = Map.of(
                "but is 1001",
                        admin.listSessions(
                                root,
                                ListMqttSessionsRequest.newBuilder()
                                        .setPageSize(1001)
                                        .build()),
                "# must be the last level",
                        admin.listRetained(
                                root,
                                ListMqttRetainedRequest.newBuilder()
                                        .setFilter("#/a")
                                        .build()),
                "contains the wildcard",
                        admin.deleteRetained(
                                root,
                                DeleteMqttRetainedRequest.newBuilder()
                                        .addTopics("#")
                                        .build()),
                "has 5000 bytes", describe("x".repeat(5000)),
                "but has 1001", deleteSessions(Collections.nCopies(1001, "a")));

        calls.forEach((cause, call) -> assertThat(refusal(call).getMessage()).contains(cause));
    }

    private void leaders(int... nodes) {
        node.image.topic(MqttNode.STATE_TOPIC);
        IntStream.of(nodes)
                .forEach(leader -> node.image.partition(MqttNode.STATE_TOPIC, leader, List.of(1, 2), List.of(1, 2)));
    }

    private List<MqttShardDescription> shards() {
        return admin.describeShards(root, DescribeMqttShardsRequest.getDefaultInstance())
                .join()
                .getShardsList();
    }

    private CompletableFuture<DescribeMqttSessionResponse> describe(String clientId) {
        return admin.describeSession(
                root,
                DescribeMqttSessionRequest.newBuilder().setClientId(clientId).build());
    }

    private CompletableFuture<DeleteMqttSessionsResponse> deleteSessions(List<String> clientIds) {
        return admin.deleteSessions(
                root,
                DeleteMqttSessionsRequest.newBuilder()
                        .addAllClientIds(clientIds)
                        .build());
    }

    private static CompletableFuture<LinkResponse> ok(ShardAdminResponse.Builder response) {
        return CompletableFuture.completedFuture(LinkResponse.newBuilder()
                .setStatus(LinkResponse.Status.STATUS_OK)
                .setAdmin(response)
                .build());
    }

    private static CompletableFuture<LinkResponse> loading() {
        return CompletableFuture.completedFuture(
                LinkResponse.newBuilder().setWhy("it is loading").build());
    }
}
