// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.admin.ClusterSnapshot;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.inspection.NodeSurvey;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.Slowness;
import io.varve.metadata.image.Slowness.Cause;
import io.varve.metadata.progress.ProgressView;
import io.varve.metadata.progress.Stall;
import io.varve.metadata.progress.Wait;
import io.varve.proto.internal.v1.InspectDiskResponse;
import io.varve.proto.v1.DescribeQuorumResponse;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The stalls that the metadata of node 1, which is asked, does not mark. */
class StallProblemsTest {

    private static final InspectDiskResponse WELL = InspectDiskResponse.getDefaultInstance();

    private final MetadataImage image = new TestImage().nodes(1, 2, 3).get();
    private final Map<Integer, InspectDiskResponse> reports = new TreeMap<>(Map.of(1, WELL, 2, WELL, 3, WELL));
    private boolean confirmed = true;
    private int leader = 2;

    @Test
    void aShortWaitOfABusyClusterIsNoProblem() {
        waits(2, 2, Cause.DISK, Cause.LINK);

        assertThat(problems()).isEmpty();
    }

    @Test
    void disksThatHangTogetherAreAllNamed() {
        confirmed = false;
        List.of(1, 2, 3).forEach(node -> waits(node, 2, Cause.LINK, Cause.THREAD, Cause.DISK));

        assertThat(problems())
                .containsExactly(
                        "DISK_STALLED broker=1",
                        "DISK_STALLED broker=2",
                        "DISK_STALLED broker=3",
                        "COMMIT_UNCONFIRMED");
    }

    @Test
    void aWaitingLinkIsNamedUntilAVoterBlamesItsOtherEnd() {
        waits(1, 9, Cause.LINK);
        assertThat(problems()).containsExactly("LINK_STALLED broker=1");

        var stall = new Stall(new BrokerRef(3, 103), Slowness.ofStall(Cause.LINK, "links", 1), false);
        report(2, List.of(), Optional.of(stall));
        assertThat(problems()).containsExactly("BROKER_STALLED broker=3");
    }

    @Test
    void aNodeWhoseDiskHangsIsStaleAlthoughTheQuorumHasALeader() {
        confirmed = false;
        waits(1, 9, Cause.METADATA, Cause.DISK);
        reports.computeIfPresent(
                1, (node, own) -> own.toBuilder().setMetadataStale(true).build());

        assertThat(problems()).containsExactly("METADATA_STALE broker=1", "DISK_STALLED broker=1");
    }

    @Test
    void aNodeThatAloneHasLostTheControllerBlamesNeitherItNorTheQuorum() {
        confirmed = false;
        leader = 0;
        reports.remove(2);
        reports.put(
                1,
                WELL.toBuilder().setMetadataStale(true).setMetadataAgeMs(25_000).build());

        assertThat(problems()).containsExactly("METADATA_STALE broker=1");
    }

    private void waits(int node, int seconds, Cause... causes) {
        long nanos = TimeUnit.SECONDS.toNanos(seconds);
        report(
                node,
                Stream.of(causes).map(cause -> new Wait(cause, "part", nanos)).toList(),
                Optional.empty());
    }

    private void report(int node, List<Wait> waits, Optional<Stall> stall) {
        var view = new ProgressView(ProgressView.Contact.CONNECTED, false, waits, stall);
        reports.put(
                node,
                WELL.toBuilder()
                        .addAllStalls(StallProblems.report(node, view, System.currentTimeMillis()))
                        .build());
    }

    private List<String> problems() {
        var quorum = DescribeQuorumResponse.newBuilder().setLeader(leader).build();
        var cluster = new ClusterSnapshot(
                image,
                Set.of(1, 2, 3),
                quorum,
                new NodeSurvey(1, reports, Map.of()),
                confirmed,
                System.currentTimeMillis());
        var health = new HealthCheck(cluster, new FencedNodeTracker(() -> image, () -> 0)).describe("id");
        return health.getProblemsList().stream()
                .map(problem -> (problem.getReason() + " " + problem.getSubject()).strip())
                .toList();
    }
}
