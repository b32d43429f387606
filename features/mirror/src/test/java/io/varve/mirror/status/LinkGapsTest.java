// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.MirrorDescription;
import io.varve.proto.v1.MirrorTopicDescription;
import org.junit.jupiter.api.Test;

class LinkGapsTest {
    private final MirrorDescription.Builder link =
            MirrorDescription.newBuilder().setSynced(true);
    private final MirrorTopicDescription.Builder topic =
            link.addTopicsBuilder().setLag(7).setCheckpointAgeMs(2000);

    @Test
    void shouldTakeTheOldestPartAsTheRestorePoint() {
        link.getStateBuilder().setAgeMs(9000);
        link.addNotCopiedBuilder().setReason("STATE_DIFFERS");
        assertThat(LinkGaps.of(link.build()))
                .matches(copy ->
                        copy.getProblemsCount() == 0 && copy.getRestorePointAgeMs() == 9000 && copy.getLag() == 7);
    }

    @Test
    void shouldCountAPauseASkippedTopicAndAFirstCopyAsProblems() {
        link.setPauseReason("OPERATOR")
                .addSkippedBuilder()
                .setReason("TOPIC_EXISTS")
                .setSubject("topic=a");
        topic.setCheckpointAgeMs(-1);
        var copy = LinkGaps.of(link.build());
        assertThat(copy.hasRestorePointAgeMs()).isFalse();
        assertThat(copy.getProblemsList())
                .extracting(ClusterProblem::getReason)
                .containsExactly("MIRROR_PAUSED", "TOPIC_EXISTS", "MIRROR_BEHIND");
    }
}
