// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;
import io.varve.broker.error.BrokerException;
import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.security.Caller;
import io.varve.metadata.access.AclEntry;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.internal.v1.ReadRefusalsResponse;
import io.varve.proto.v1.AlterTopicConfigsRequest;
import io.varve.proto.v1.ChangeVotersRequest;
import io.varve.proto.v1.CreateTopicsRequest;
import io.varve.proto.v1.DeleteRecordsRequest;
import io.varve.proto.v1.DeleteTopicResult;
import io.varve.proto.v1.DeleteTopicsRequest;
import io.varve.proto.v1.DescribeCertificatesRequest;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ListRefusalsRequest;
import io.varve.proto.v1.NewTopic;
import io.varve.proto.v1.NodeCertificate;
import io.varve.proto.v1.NodeDuty;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.PasswordVerifier;
import io.varve.proto.v1.RecordsToDelete;
import io.varve.proto.v1.Refusal;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.SetNodeDutyRequest;
import io.varve.proto.v1.SetUserRequest;
import io.varve.proto.v1.TopicConfigChange;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Authorization and limits, including the points in which the whole requests of gRPC and the item batches of Kafka differ. */
class AdminOperationsTest {

    @AutoClose
    private final TestBroker node = new TestBroker(new TestImage().nodes(1, 2, 3), false, 3);

    private final AdminOperations admin = node.broker.admin();
    private final Caller app = node.security.user("app");

    @Test
    void shouldRefuseAWholeRequestIfOneOfItsTopicsIsDenied() {
        node.security.enforce().allow("app", Operation.OPERATION_CREATE, Resource.RESOURCE_TOPIC, "own");
        var request = CreateTopicsRequest.newBuilder()
                .addTopics(topic("own"))
                .addTopics(topic("other"))
                .build();

        assertThatThrownBy(() -> admin.topics().createTopics(app, request))
                .isInstanceOf(BrokerException.class)
                .hasMessage("User:app may not create topic other");
        assertThat(node.commands).isEmpty();
    }

    @Test
    void shouldWarnOnlyOfANewTopicThatNeedsBothOfItsTwoReplicasByDefault() {
        var request = CreateTopicsRequest.newBuilder()
                .addTopics(topic("default").toBuilder().setReplicationFactor(2))
                .addTopics(topic("chosen").toBuilder().setReplicationFactor(2).putConfigs("min.insync.replicas", "2"))
                .addTopics(topic("three").toBuilder().setReplicationFactor(3))
                .build();

        assertThat(admin.topics().createTopics(Caller.cluster(), request).join().getResultsList())
                .filteredOn(result -> !result.getWarning().isEmpty())
                .singleElement()
                .satisfies(result -> assertThat(result.getWarning())
                        .startsWith("topic default has 2 replicas")
                        .contains("min.insync.replicas=1"));
    }

    @Test
    void shouldFailAnOperationWhenItsCallersTimeIsUp() {
        node.commandGate = new CompletableFuture<>();
        var batch = admin.topics().createEach(app.during("CreateTopics", "", Duration.ofMillis(10)), false);
        batch.forTopic("orders").accept(topic("orders"));

        assertThat(batch.submit())
                .failsWithin(Duration.ofSeconds(20))
                .withThrowableThat()
                .withMessageContaining("did not complete the request in time");
    }

    @Test
    void shouldAuditASecurityChangeThatIsAppliedAfterItsCallersTimeWasUp() {
        node.commandGate = new CompletableFuture<>();
        var acl =
                new AclEntry("User:app", "*", Resource.RESOURCE_TOPIC, "orders", false, Operation.OPERATION_READ, true);
        var change = admin.security()
                .aclChanges(Caller.cluster().during("CreateAcls", "", Duration.ZERO))
                .submit(new CommandBody.ChangeRules(List.of(acl), List.of()));
        assertThat(change).failsWithin(Duration.ofSeconds(20));

        node.commandGate.complete(null);

        assertThat(node.security.audit).anyMatch(line -> line.contains("\"event\":\"change\""));
    }

    @Test
    void shouldRefuseOnlyTheDeniedTopicOfABatch() {
        node.security.enforce().allow("app", Operation.OPERATION_CREATE, Resource.RESOURCE_TOPIC, "own");
        var batch = admin.topics().createEach(app, false);

        assertThatThrownBy(() -> batch.forTopic("other")).hasMessage("User:app may not create topic other");
        batch.forTopic("own").accept(topic("own"));

        assertThat(batch.submit().join()).singleElement().matches(result -> !result.hasError());
        assertThat(node.image.get().topic("own")).isPresent();
        assertThat(node.security.audit).as("each topic is checked once").hasSize(2);
    }

    @Test
    void shouldTakeAThousandItemsInARequestAndTenThousandInABatch() {
        assertThat(admin.topics()
                        .deleteTopics(
                                app,
                                DeleteTopicsRequest.newBuilder()
                                        .addAllNames(names(1000))
                                        .build())
                        .join()
                        .getResultsList())
                .hasSize(1000);
        assertThatThrownBy(() -> admin.topics()
                        .deleteTopics(
                                app,
                                DeleteTopicsRequest.newBuilder()
                                        .addAllNames(names(1001))
                                        .build()))
                .hasMessage("names must have 1 to 1000 elements, but has 1001");

        assertThat(deleteEach(names(10_000)).join())
                .extracting(DeleteTopicResult::getName)
                .isEqualTo(names(10_000));
        assertThat(errorOf(deleteEach(names(10_001))).getReason()).isEqualTo(ErrorReason.ERROR_REASON_POLICY_VIOLATION);
    }

    @Test
    void shouldKeepTheResultsOfEarlierPartsWhenALaterPartFails() {
        node.topics("t0", "t1000", "t2000");
        node.quorumLostAfter = node.commands.size() + 1;

        List<DeleteTopicResult> results = deleteEach(names(2001)).join();

        assertThat(results.get(0).hasError()).isFalse();
        assertThat(results.subList(1000, 2001))
                .allMatch(result -> result.getError().getReason() == ErrorReason.ERROR_REASON_QUORUM_UNAVAILABLE);
        assertThat(node.image.get().topics().all())
                .extracting(TopicImage::name)
                .containsExactlyInAnyOrder("t1000", "t2000");
        assertThat(node.commands).as("the third part is not attempted").hasSize(node.quorumLostAfter + 1);
    }

    @Test
    void shouldSignEveryCommandWithTheCallersPrincipal() {
        admin.topics()
                .createTopics(
                        app,
                        CreateTopicsRequest.newBuilder()
                                .addTopics(topic("orders"))
                                .build())
                .join();
        admin.configs()
                .alterTopicConfigs(
                        app,
                        AlterTopicConfigsRequest.newBuilder()
                                .addChanges(TopicConfigChange.newBuilder()
                                        .setTopic("orders")
                                        .putSet("retention.ms", "1h"))
                                .build())
                .join();
        admin.placement()
                .setNodeDuty(
                        app,
                        SetNodeDutyRequest.newBuilder()
                                .setNodeId(2)
                                .setDuty(NodeDuty.NODE_DUTY_FOLLOW)
                                .build())
                .join();
        deleteEach(List.of("orders")).join();

        assertThat(node.commands)
                .extracting(MetadataCommand::principal)
                .hasSize(4)
                .containsOnly("User:app");
    }

    @Test
    void shouldFailWithABrokerExceptionWhenTheControllerDoes() {
        node.quorumLostAfter = 0;

        var duty = admin.placement()
                .setNodeDuty(
                        app,
                        SetNodeDutyRequest.newBuilder()
                                .setNodeId(2)
                                .setDuty(NodeDuty.NODE_DUTY_FOLLOW)
                                .build());

        assertThat(errorOf(duty).getReason()).isEqualTo(ErrorReason.ERROR_REASON_QUORUM_UNAVAILABLE);
    }

    @Test
    void shouldLetUsersChangeTheirOwnPasswordOnlyWithSetUser() {
        node.security.enforce();
        var verifier = PasswordVerifier.newBuilder()
                .setMechanism("SCRAM-SHA-256")
                .setIterations(4096)
                .setSalt(bytes(16))
                .setStoredKey(bytes(32))
                .setServerKey(bytes(32));
        var request = SetUserRequest.newBuilder().setName("app").addVerifiers(verifier);

        admin.security().setUser(app, request.build()).join();

        assertThatThrownBy(() ->
                        admin.security().setUser(app, request.setSuperUser(true).build()))
                .hasMessage("User:app may not alter the cluster");
        assertThatThrownBy(() -> admin.security().userChanges(app)).hasMessage("User:app may not alter the cluster");
    }

    @Test
    void shouldForwardTheRecordDeletionsOfARequestButNotThoseOfABatch() {
        node.image.topic("orders").partition("orders", 2, List.of(2), List.of(2));
        RecordsToDelete item = RecordsToDelete.newBuilder().setTopic("orders").build();
        var batch = admin.topics().deleteRecordsOfEach(app);
        batch.forTopic("orders").accept(item);

        assertThat(batch.submit().join().get(0).getError().getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_NOT_LEADER_OR_FOLLOWER);
        assertThat(node.peers.called).isEmpty();

        admin.topics()
                .deleteRecords(
                        app,
                        DeleteRecordsRequest.newBuilder().addPartitions(item).build())
                .join();
        assertThat(node.peers.called).containsExactly(2);
    }

    @Test
    void shouldSumTheDenialsOfAllNodes() {
        node.security.enforce();
        assertThatThrownBy(() -> admin.security().acls(app)).isInstanceOf(BrokerException.class);
        Refusal own = node.security.control.denials().all().get(0);
        node.peers.script(
                2,
                request -> ReadRefusalsResponse.newBuilder()
                        .addRefusals(own.toBuilder()
                                .setCount(4)
                                .setDisplayName("renamed")
                                .addGroups("joined"))
                        .build());

        var all = admin.security()
                .listRefusals(Caller.cluster(), ListRefusalsRequest.getDefaultInstance())
                .join();

        assertThat(all.getRefusalsList()).extracting(Refusal::getCount).containsExactly(5L);
    }

    @Test
    void shouldListANodeWhoseCertificateCannotBeRead() {
        var all = admin.security()
                .describeCertificates(app, DescribeCertificatesRequest.getDefaultInstance())
                .join();

        assertThat(all.getNodesList())
                .extracting(NodeCertificate::getProblem)
                .containsExactly("", "the node does not respond", "the node does not respond");
    }

    @Test
    void shouldForwardAVoterChangeAndReportTheLeadersRefusalAsItIs() {
        var request = ChangeVotersRequest.getDefaultInstance();
        assertThat(errorOf(admin.cluster().changeVoters(app, request)).getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_QUORUM_UNAVAILABLE);

        node.peers.script(1, change -> {
            throw new BrokerException(ErrorReason.ERROR_REASON_INVALID_REQUEST, "the last voter stays");
        });
        assertThat(errorOf(admin.cluster().changeVoters(app, request)).getMessage())
                .isEqualTo("the last voter stays");
    }

    private CompletableFuture<List<DeleteTopicResult>> deleteEach(List<String> names) {
        var batch = admin.topics().deleteEach(app);
        names.forEach(name -> batch.forTopic(name).accept(name));
        return batch.submit();
    }

    private static Error errorOf(CompletableFuture<?> future) {
        return ((BrokerException) BrokerException.unwrap(catchThrowable(future::join))).error();
    }

    private static List<String> names(int count) {
        return IntStream.range(0, count).mapToObj(i -> "t" + i).toList();
    }

    private static NewTopic topic(String name) {
        return NewTopic.newBuilder().setName(name).setPartitions(1).build();
    }

    private static ByteString bytes(int count) {
        return ByteString.copyFrom(new byte[count]);
    }
}
