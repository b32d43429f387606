// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.group;

import io.varve.broker.security.Caller;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.FetchOffsetsResponse;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.GroupMember;
import io.varve.proto.v1.GroupOffset;
import io.varve.proto.v1.PartitionName;
import java.util.List;
import java.util.function.Function;

/** Removes the topics that the caller may not describe from responses about a group. <i>Thread-safe.</i> */
record VisibleTopics(Caller caller) {

    FetchOffsetsResponse of(FetchOffsetsResponse all) {
        return all.toBuilder()
                .clearOffsets()
                .addAllOffsets(only(all.getOffsetsList(), CommittedOffset::getTopic))
                .build();
    }

    GroupDescription of(GroupDescription all) {
        return all.toBuilder()
                .clearOffsets()
                .addAllOffsets(only(all.getOffsetsList(), GroupOffset::getTopic))
                .clearMembers()
                .addAllMembers(all.getMembersList().stream().map(this::of).toList())
                .build();
    }

    private GroupMember of(GroupMember all) {
        return all.toBuilder()
                .clearSubscribedTopics()
                .addAllSubscribedTopics(only(all.getSubscribedTopicsList(), name -> name))
                .clearAssigned()
                .addAllAssigned(only(all.getAssignedList(), PartitionName::getTopic))
                .clearTarget()
                .addAllTarget(only(all.getTargetList(), PartitionName::getTopic))
                .build();
    }

    private <T> List<T> only(List<T> all, Function<T, String> topic) {
        return all.stream().filter(one -> caller.seesTopic(topic.apply(one))).toList();
    }
}
