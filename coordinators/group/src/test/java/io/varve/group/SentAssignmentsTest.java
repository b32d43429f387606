// SPDX-License-Identifier: Apache-2.0
package io.varve.group;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.proto.v1.GroupPartitions;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.HeartbeatResponse;
import io.varve.proto.v1.TopicPartitions;
import java.util.List;
import org.junit.jupiter.api.Test;

class SentAssignmentsTest {
    private static final ByteString TOPIC = ByteString.copyFromUtf8("0123456789abcdef");

    private final SentAssignments handedOut = new SentAssignments();

    /** Else another member would get what this one is about to begin with. */
    @Test
    void shouldNotTakeForGivenUpWhatAMemberHasNotHeardOfYet() {
        tell(0); // all of one epoch: a group gives what became free without a new one
        tell(0, 1);

        assertThat(handedOut.owned(says(1, 0))).isEqualTo(partitions(0, 1));
        assertThat(handedOut.owned(says(2, 0))).isEqualTo(partitions(0));
        assertThat(handedOut.owned(says(1, 0))).as("it is gone for good").isEqualTo(partitions(0));
    }

    @Test
    void shouldTakeAMembersWordWhenItHasHeardOfEverything() {
        tell(0, 1, 2);

        assertThat(handedOut.owned(says(1, 2))).isEqualTo(partitions(2));
        assertThat(handedOut.owned(says(1))).isEqualTo(partitions());
        tell(1);
        assertThat(handedOut.owned(says(1))).as("given once more").isEqualTo(partitions(1));
    }

    private void tell(int... assigned) {
        var unused = handedOut.numbered(HeartbeatResponse.newBuilder()
                .setAssignment(partitions(assigned))
                .build());
    }

    private static HeartbeatRequest says(long heard, int... owned) {
        return HeartbeatRequest.newBuilder()
                .setHeard(heard)
                .setOwned(partitions(owned))
                .build();
    }

    private static GroupPartitions partitions(int... numbers) {
        List<Integer> all = java.util.Arrays.stream(numbers).boxed().toList();
        return all.isEmpty()
                ? GroupPartitions.getDefaultInstance()
                : GroupPartitions.newBuilder()
                        .addTopics(
                                TopicPartitions.newBuilder().setTopicId(TOPIC).addAllPartitions(all))
                        .build();
    }
}
