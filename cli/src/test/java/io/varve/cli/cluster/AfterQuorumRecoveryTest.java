// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.proto.v1.DataLossNotice;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.Test;

class AfterQuorumRecoveryTest {
    private final Deque<String> failures = new ArrayDeque<>();

    private void attempt() {
        String reason = failures.poll();
        if (reason != null) {
            throw new CommandFailure(ExitStatus.UNAVAILABLE, reason, reason, "");
        }
    }

    @Test
    void shouldAddAVoterOnceTheNodesHaveStarted() {
        failures.addAll(List.of("NETWORK_EXCEPTION", "QUORUM_UNAVAILABLE", "VOTER_UNREACHABLE"));

        VoterChange.retryWhileStarting(this::attempt, true, () -> true);

        assertThat(failures).isEmpty();
    }

    @Test
    void shouldGiveUpWhenTheTimeIsOverOrTheRefusalIsFinal() {
        failures.addAll(List.of("NETWORK_EXCEPTION", "INVALID_REQUEST", "VOTER_UNREACHABLE"));

        assertThatThrownBy(() -> VoterChange.retryWhileStarting(this::attempt, true, () -> false))
                .hasMessage("NETWORK_EXCEPTION");
        assertThatThrownBy(() -> VoterChange.retryWhileStarting(this::attempt, true, () -> true))
                .hasMessage("INVALID_REQUEST");
        assertThatThrownBy(() -> VoterChange.retryWhileStarting(this::attempt, false, () -> true))
                .hasMessage("VOTER_UNREACHABLE");
    }

    @Test
    void shouldEndTheListOfNoticesWithThePartitionThatLostEverything() {
        String table = ClusterAcknowledge.table(List.of(
                DataLossNotice.newBuilder()
                        .setTopic("audit")
                        .setLostAllReplicas(true)
                        .build(),
                DataLossNotice.newBuilder().setTopic("orders").build()));

        assertThat(table).containsSubsequence("orders:0", "unknown", "audit:0", "all: no replica's disk is left");
    }

    @Test
    void shouldShowBothTheLossOfAnElectionAndTheAbandonedOffsets() {
        var notice = DataLossNotice.newBuilder().setTopic("orders").setAbandonedOffsets(1);

        assertThat(ClusterAcknowledge.table(List.of(
                        notice.build(),
                        notice.setElections(1).build(),
                        notice.setKnownLostRecords(40).build())))
                .containsSubsequence(
                        "  1 abandoned offset\n",
                        "unknown, and 1 abandoned offset\n",
                        "at least 40, and 1 abandoned offset\n");
    }
}
