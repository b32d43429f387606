// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.varve.broker.error.BrokerException;
import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.security.Caller;
import io.varve.group.GroupConflicts;
import io.varve.group.GroupCoordinator;
import io.varve.group.GroupSettings;
import io.varve.group.GroupUse;
import io.varve.proto.internal.v1.ForwardGroupCallRequest;
import io.varve.proto.internal.v1.ForwardGroupCallResponse;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Queues and consumer groups share one namespace, whichever node coordinates a name. */
class QueueNamesTest {
    @AutoClose
    private final TestBroker node = new TestBroker(new TestImage().nodes(1, 2), false, 1).topics("mails");

    private final GroupOperations groups = node.broker.groups();

    @Test
    void shouldNotCreateTheOffsetsTopicToCheckAName() {
        assertThat(groups.use("q").join()).isEqualTo(GroupUse.NONE);
        groups.deleteShareGroup("q").join();

        assertThat(node.image.get().topic(GroupCoordinator.TOPIC)).isEmpty();
    }

    @Test
    void shouldRefuseAQueueUnderTheNameOfAConsumerGroup() {
        String name = coordinatedBy(1);
        commit(name).join();

        assertThat(refusal(node.broker.admin().groupConfigs().storeNativeDefaults(Caller.cluster(), name)))
                .isEqualTo(GroupConflicts.isConsumerGroup(name));
        groups.deleteShareGroup(name).join();
        assertThat(groups.use(name).join().type()).isEqualTo(GroupUse.Type.CONSUMER);
    }

    @Test
    void shouldRefuseAConsumerGroupUnderTheNameOfAQueueUntilItIsDeleted() {
        String name = coordinatedBy(1);
        var configs = node.broker.admin().groupConfigs();
        configs.storeNativeDefaults(Caller.cluster(), name).join();
        assertThat(refusal(commit(name)).getMessage())
                .isEqualTo(GroupConflicts.isQueue(name).getMessage());

        configs.delete(Caller.cluster(), name).join();
        commit(name).join();
    }

    @Test
    void shouldAskAnotherCoordinatorAgainWhileItLoads() {
        String name = coordinatedBy(2);
        AtomicInteger calls = new AtomicInteger();
        node.peers.script(2, request -> {
            assertThat(((ForwardGroupCallRequest) request).getDescribeGroupUse())
                    .isEqualTo(name);
            if (calls.incrementAndGet() == 1) {
                throw new BrokerException(ErrorReason.ERROR_REASON_COORDINATOR_LOAD_IN_PROGRESS, "loading");
            }
            return ForwardGroupCallResponse.newBuilder()
                    .setGroupUse(QueueNames.encode(new GroupUse(GroupUse.Type.SHARE, 3)))
                    .build();
        });

        assertThat(refusal(groups.requireNoShareMembers(name))).isEqualTo(GroupConflicts.hasMembers(name, 3));
        assertThat(calls).hasValue(2);
    }

    private String coordinatedBy(int id) {
        node.withGroups();
        var shards =
                node.image.get().topic(GroupCoordinator.TOPIC).orElseThrow().partitions();
        return IntStream.range(0, 100)
                .mapToObj(i -> "q" + i)
                .filter(name -> shards.get(GroupSettings.partitionOf(name)).leader() == id)
                .findFirst()
                .orElseThrow();
    }

    private CompletableFuture<?> commit(String group) {
        var request = CommitOffsetsRequest.newBuilder().setGroup(group).setMemberEpoch(-1);
        request.addOffsetsBuilder().setTopic("mails").setOffset(1);
        return groups.commitOffsets(Caller.cluster(), request.build());
    }

    private static Error refusal(CompletableFuture<?> operation) {
        Throwable failure = catchThrowable(operation::join);
        assertThat(failure).hasCauseInstanceOf(BrokerException.class);
        return BrokerException.errorOf(failure);
    }
}
