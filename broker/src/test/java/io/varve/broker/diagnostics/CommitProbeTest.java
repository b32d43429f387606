// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.security.Caller;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribeClusterRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class CommitProbeTest {

    private final List<CompletableFuture<Boolean>> commits = new ArrayList<>();
    private long nowNanos;

    @Test
    void callersShareAProbeThatIsInFlightOrRecent() {
        var probe = new CommitProbe(this::commit, () -> nowNanos, Duration.ofHours(1));
        var first = probe.confirm();
        nowNanos += CommitProbe.INTERVAL.toNanos();
        var second = probe.confirm();
        commits.get(0).complete(true);
        assertThat(first).isCompletedWithValue(true);
        assertThat(second).isCompletedWithValue(true);

        assertThat(probe.confirm()).isNotDone();
        commits.get(1).complete(true);
        assertThat(probe.confirm()).isCompletedWithValue(true);
        assertThat(commits).hasSize(2);
    }

    @Test
    void aCommitThatHangsConfirmsNothingAndDoesNotPreventTheNextProbe() {
        var probe = new CommitProbe(this::commit, () -> nowNanos, Duration.ofMillis(1));
        assertThat(probe.confirm().join()).isFalse();

        nowNanos += CommitProbe.INTERVAL.toNanos();
        assertThat(probe.confirm().join()).isFalse();
        assertThat(commits).hasSize(2);
    }

    @Test
    void aSingleNodeIsHealthyOnlyIfItsControllerCommits() {
        assertThat(problems(Integer.MAX_VALUE)).isEmpty();
        assertThat(problems(0)).extracting(ClusterProblem::getReason).containsExactly("COMMIT_UNCONFIRMED");
    }

    private static List<ClusterProblem> problems(int quorumLostAfter) {
        try (TestBroker node = new TestBroker(new TestImage().nodes(1), false, 1)) {
            node.quorumLostAfter = quorumLostAfter;
            return node.broker
                    .diagnostics()
                    .describeCluster(Caller.cluster(), DescribeClusterRequest.getDefaultInstance())
                    .join()
                    .getProblemsList();
        }
    }

    private CompletableFuture<Boolean> commit() {
        CompletableFuture<Boolean> commit = new CompletableFuture<>();
        commits.add(commit);
        return commit;
    }
}
