// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.tuple;

import io.varve.broker.error.BrokerException;
import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.security.Caller;
import io.varve.proto.internal.v1.ForwardGroupCallRequest;
import io.varve.proto.internal.v1.ForwardGroupCallResponse;
import io.varve.proto.internal.v1.ForwardListOffsetsRequest;
import io.varve.proto.internal.v1.ForwardListOffsetsResponse;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.CreateTopicsRequest;
import io.varve.proto.v1.DescribeGroupsRequest;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.FetchOffsetsRequest;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.GroupListing;
import io.varve.proto.v1.GroupOffset;
import io.varve.proto.v1.ListGroupsRequest;
import io.varve.proto.v1.ListGroupsResponse;
import io.varve.proto.v1.OffsetReset;
import io.varve.proto.v1.OffsetResetResult;
import io.varve.proto.v1.OffsetToCommit;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.ResetOffsetsRequest;
import io.varve.proto.v1.Resource;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Node 1 coordinates the group {@code here}, and node 2 the group {@code there}. */
class GroupOperationsTest {

    @AutoClose
    private final TestBroker node = new TestBroker(new TestImage().nodes(1, 2), false, 1)
            .topics("orders", "payments")
            .withGroups();

    private final GroupOperations groups = node.broker.groups();
    private final Caller app = node.security.user("app").during("test", "client-7", Caller.DEFAULT_TIMEOUT);
    private final String here = groupOf(1);
    private final String there = groupOf(2);

    @Test
    void shouldRefuseAWholeCommitIfOneOfItsTopicsIsDenied() {
        node.security
                .enforce()
                .allow("app", Operation.OPERATION_READ, Resource.RESOURCE_GROUP, here)
                .allow("app", Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, "orders");

        assertThatThrownBy(() -> groups.commitOffsets(app, commit(here)))
                .hasMessage("User:app may not read topic payments");
        assertThat(fetch(Caller.cluster())).isEmpty();
    }

    @Test
    void shouldRequireWriteOnTheTransactionalIdOfACommit() {
        node.security.enforce().allow("app", Operation.OPERATION_READ, Resource.RESOURCE_GROUP, here);
        var request = commit(here).toBuilder()
                .clearOffsets()
                .setTransactionalId("billing-7")
                .build();

        assertThatThrownBy(() -> groups.commitOffsets(app, request))
                .hasMessageContaining("may not write")
                .hasMessageEndingWith("billing-7");
    }

    @Test
    void shouldHideTheOffsetsOfTopicsThatTheCallerMayNotDescribe() {
        groups.commitOffsets(app, commit(here)).join();
        node.security
                .enforce()
                .allow("app", Operation.OPERATION_DESCRIBE, Resource.RESOURCE_GROUP, here)
                .allow("app", Operation.OPERATION_DESCRIBE, Resource.RESOURCE_TOPIC, "orders");

        assertThat(fetch(app)).extracting(CommittedOffset::getTopic).containsExactly("orders");
        assertThat(describe(app, here).get(0).getOffsetsList())
                .extracting(GroupOffset::getTopic)
                .containsExactly("orders");
    }

    @Test
    void shouldDescribeThePartitionsOfItsTopicsThatHaveNoCommit() {
        var request = CreateTopicsRequest.newBuilder();
        request.addTopicsBuilder().setName("wide").setPartitions(3);
        node.broker
                .admin()
                .topics()
                .createTopics(Caller.cluster(), request.build())
                .join();
        var commit = commit(here).toBuilder().clearOffsets();
        commit.addOffsetsBuilder().setTopic("wide").setPartition(1).setOffset(5);
        groups.commitOffsets(app, commit.build()).join();

        assertThat(describe(app, here).get(0).getOffsetsList())
                .extracting(GroupOffset::getCommitted)
                .containsExactly(-1L, 5L, -1L);
    }

    @Test
    void shouldListOnlyVisibleGroupsAndReportACoordinatorThatDoesNotAnswer() {
        groups.commitOffsets(app, commit(here)).join();
        node.security.enforce();

        ListGroupsResponse all = groups.listGroups(Caller.cluster(), ListGroupsRequest.getDefaultInstance())
                .join();

        assertThat(all.getGroupsList()).extracting(GroupListing::getGroup).containsExactly(here);
        assertThat(all.getErrorsList())
                .singleElement()
                .matches(error -> error.getReason() == ErrorReason.ERROR_REASON_NETWORK_EXCEPTION);
        assertThat(groups.listGroups(app, ListGroupsRequest.getDefaultInstance())
                        .join()
                        .getGroupsList())
                .isEmpty();
    }

    @Test
    void shouldForwardARequestInTheCallersName() {
        List<ForwardGroupCallRequest> forwarded = new ArrayList<>();
        node.peers.script(2, request -> {
            forwarded.add((ForwardGroupCallRequest) request);
            return ForwardGroupCallResponse.getDefaultInstance();
        });

        groups.commitOffsets(app, commit(there)).join();

        assertThat(forwarded)
                .extracting(ForwardGroupCallRequest::getPrincipal, ForwardGroupCallRequest::getClientId)
                .containsExactly(tuple("User:app", "client-7"));
    }

    @Test
    void shouldNameTheCoordinatorToAClientThatForbidsForwarding() {
        var refused = groups.commitOffsets(
                app, commit(there).toBuilder().setAllowForward(false).build());

        assertThat(BrokerException.errorOf(catchThrowable(refused::join)).getMetadataMap())
                .containsEntry("coordinator", "2");
        assertThat(node.peers.called).isEmpty();
    }

    @Test
    void shouldGiveANewGroupItsFirstOffsets() {
        node.image.topic("remote").partition("remote", 2, List.of(2), List.of(2));
        node.topics("later"); // A command makes the coordinator read the image.
        node.peers.script(2, forwarded -> {
            var response = ForwardListOffsetsResponse.newBuilder();
            ((ForwardListOffsetsRequest) forwarded)
                    .getRequest()
                    .getQueriesList()
                    .forEach(query -> response.getResponseBuilder()
                            .addResultsBuilder()
                            .setTopic(query.getTopic())
                            .setOffset(query.getEnd() ? 9 : 0));
            return response.build();
        });
        var request = ResetOffsetsRequest.newBuilder()
                .setGroup(here)
                .addResets(OffsetReset.newBuilder().setTopic("remote").setEnd(true));
        assertThat(groups.resetOffsets(app, request.setDryRun(true).build())
                        .join()
                        .getResultsList())
                .extracting(OffsetResetResult::getOldOffset, OffsetResetResult::hasError)
                .containsOnly(tuple(-1L, false));
        assertThat(describe(app, here).get(0).hasError()).isTrue();

        groups.resetOffsets(app, request.setDryRun(false).build()).join();
        assertThat(describe(app, here).get(0).getOffsetsList())
                .extracting(GroupOffset::getTopic, GroupOffset::getCommitted)
                .containsOnly(tuple("remote", 9L));
        assertThat(node.security.audit)
                .filteredOn(line -> line.contains("offsets of group " + here))
                .satisfiesExactly(
                        preview -> assertThat(preview).contains("previewed", "changed nothing"),
                        reset -> assertThat(reset).contains("reset the offsets", "remote:0 from none to 9"));
    }

    @Test
    void shouldDescribeEachGroupInTheOrderOfTheRequest() {
        groups.commitOffsets(app, commit(here)).join();

        assertThat(describe(app, there, here, there))
                .extracting(GroupDescription::getGroup, GroupDescription::hasError)
                .containsExactly(tuple(there, true), tuple(here, false), tuple(there, true));
        assertThat(node.peers.called).containsExactly(2);
    }

    @Test
    void shouldHandOutTheCoordinatorOnlyForThePermittedPurpose() {
        node.security.enforce().allow("app", Operation.OPERATION_READ, Resource.RESOURCE_GROUP, here);

        assertThat(groups.forMember(app, here)).isSameAs(groups.forDescribe(app, here));
        assertThatThrownBy(() -> groups.forMember(app, there)).hasMessageContaining("may not read group");
        assertThatThrownBy(() -> groups.forDelete(app, here)).hasMessageContaining("may not delete group");
        assertThatThrownBy(() -> groups.forSubscriber(app, here, List.of("orders")))
                .hasMessageContaining("may not read topic orders");
    }

    @Test
    void shouldNotCreateTheOffsetsTopicForACallerWithoutPermission() {
        try (TestBroker empty = new TestBroker()) {
            Caller stranger = empty.security.enforce().user("stranger");

            assertThatThrownBy(() -> empty.broker.groups().findCoordinator(stranger, "any"))
                    .isInstanceOf(BrokerException.class);
            assertThat(empty.commands).isEmpty();
        }
    }

    private String groupOf(int coordinator) {
        return IntStream.range(0, 100)
                .mapToObj(i -> "group-" + i)
                .filter(group -> groups.findCoordinator(Caller.cluster(), group).join() == coordinator)
                .findFirst()
                .orElseThrow();
    }

    private static CommitOffsetsRequest commit(String group) {
        return CommitOffsetsRequest.newBuilder()
                .setGroup(group)
                .addOffsets(OffsetToCommit.newBuilder().setTopic("orders").setOffset(5))
                .addOffsets(OffsetToCommit.newBuilder().setTopic("payments").setOffset(7))
                .build();
    }

    private List<CommittedOffset> fetch(Caller caller) {
        return groups.fetchOffsets(
                        caller, FetchOffsetsRequest.newBuilder().setGroup(here).build())
                .join()
                .getOffsetsList();
    }

    private List<GroupDescription> describe(Caller caller, String... ids) {
        return groups.describeGroups(
                        caller,
                        DescribeGroupsRequest.newBuilder()
                                .addAllGroups(List.of(ids))
                                .build())
                .join()
                .getGroupsList();
    }
}
