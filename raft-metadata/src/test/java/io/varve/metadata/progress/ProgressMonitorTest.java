// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.progress;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.LeaderInfo;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.CommandBody.FenceBrokers;
import io.varve.metadata.command.CommandBody.SetSlowness;
import io.varve.metadata.command.CommandBody.UnfenceBroker;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.machine.World;
import io.varve.metadata.progress.ProgressMonitor.Outcome;
import io.varve.metadata.progress.ProgressView.Contact;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Three voters exchange reports in virtual time, and node 1 leads. A fault's waits grow from the moment at which it is set. */
class ProgressMonitorTest {
    private static final ProgressSettings SETTINGS = ProgressSettings.DEFAULT;
    private static final List<Integer> NODES = List.of(1, 2, 3);

    private final World world = new World().nodes(1, 2, 3).atLevel(FeatureRange.STALLS);
    private final Map<Integer, ProgressMonitor> monitors = new HashMap<>();
    private final Map<Integer, Outcome> outcomes = new HashMap<>();
    private final Map<String, Long> faults = new HashMap<>();
    private final Map<Integer, MetadataImage> staleImages = new HashMap<>();
    private final Set<Integer> everFound = new TreeSet<>();
    private LeaderInfo leader = new LeaderInfo(1, 1, false);
    private long now;

    ProgressMonitorTest() {
        NODES.forEach(node -> monitors.put(node, new ProgressMonitor(SETTINGS, now)));
        run(10);
    }

    private ProgressMonitorTest fail(String... parts) {
        List.of(parts).forEach(part -> faults.put(part, now));
        return this;
    }

    private long age(String part) {
        return now - faults.getOrDefault(part, now);
    }

    private BrokerRef ref(int node) {
        return new BrokerRef(node, world.image().broker(node).orElseThrow().epoch());
    }

    private void run(double seconds) {
        for (long end = now + (long) (seconds * 1e9); now < end; ) {
            now += SETTINGS.tickNanos();
            NODES.forEach(this::tick);
        }
    }

    private void tick(int node) {
        List<Integer> peers = NODES.stream().filter(peer -> peer != node).toList();
        var commits = new Backlog(age("commits " + node) > 0 ? 1 : 0, 0);
        Outcome outcome = monitors.get(node)
                .tick(
                        new Observation(
                                ref(node),
                                staleImages.getOrDefault(node, world.image()),
                                Set.copyOf(NODES),
                                LocalWaits.ofDisk(
                                        Math.max(age("disk " + node), age("busy " + node)), age("disk " + node)),
                                peers.stream().collect(Collectors.toMap(peer -> peer, peer -> age(node + ">" + peer))),
                                age("heartbeats " + node),
                                Optional.of(new Observation.Voter(leader, Backlog.NONE, commits))),
                        now);
        outcomes.put(node, outcome);
        outcome.findings().stall().ifPresent(stall -> everFound.add(stall.nodeId()));
        peers.stream()
                .filter(peer -> outcome.send() && age("reports " + node) == 0 && age("reports " + peer) == 0)
                .filter(peer -> age("reports " + node + ">" + peer) == 0)
                .forEach(peer -> monitors.get(peer).onReport(outcome.report(), now));
    }

    private List<Integer> shunned() {
        return NODES.stream().map(node -> outcomes.get(node).shunned()).toList();
    }

    private Stall stallAt(int node) {
        return outcomes.get(node).findings().stall().orElseThrow();
    }

    private void mark(Stall stall) {
        world.apply(new SetSlowness(stall.broker(), Optional.of(stall.mark())));
    }

    @Test
    void shouldShunAControllerWhoseDiskHangsForAsLongAsItIsMarked() {
        staleImages.put(1, world.image());
        fail("disk 1").run(2.5);
        assertThat(shunned()).containsExactly(0, 1, 1);
        assertThat(stallAt(2).describe()).startsWith("node 1 stalled: its storage directory made no progress");

        leader = new LeaderInfo(2, 2, false);
        mark(stallAt(2));
        run(60);
        assertThat(shunned()).containsExactly(0, 1, 1);
        assertThat(outcomes.get(2).findings()).isEqualTo(Findings.NONE);
        ProgressView view = outcomes.get(1).view();
        assertThat(view.contact()).isEqualTo(Contact.EXCLUDED);
        assertThat(view.superseded()).isTrue();
        assertThat(view.metadataLag()).isPresent();

        faults.clear();
        staleImages.clear();
        run(1);
        assertThat(outcomes.get(2).findings().recovered()).containsExactly(1);
        assertThat(outcomes.get(1).view()).isEqualTo(ProgressView.HEALTHY);
    }

    @Test
    void shouldBlameNoNodeWhenAllDisksHangAndRecoverAtDifferentTimes() {
        fail("disk 1").run(1);
        fail("disk 2", "disk 3").run(20);
        faults.keySet().retainAll(Set.of("disk 3"));
        run(5);
        assertThat(everFound).isEmpty();
    }

    @Test
    void shouldBlameNoNodeWhenAllLinksFailAndRecoverAtDifferentTimes() {
        fail("1>2", "2>3", "3>1").run(20);
        faults.keySet().retainAll(Set.of("2>3"));
        run(3);
        assertThat(everFound).isEmpty();
    }

    @Test
    void shouldNotBlameTheLinksOrTheControllerOfABusyNode() {
        fail("busy 1", "2>1", "3>1", "heartbeats 2", "heartbeats 3").run(10);
        assertThat(everFound).isEmpty();
    }

    @Test
    void shouldBlameALinkOnlyWhenItsEndsAreFastEnoughForItsTimeouts() {
        fail("2>1");
        for (int second = 0; second < 20; second++) {
            fail("busy 1", "busy 2", "busy 3").run(1);
        }
        assertThat(everFound).isEmpty();

        faults.keySet().retainAll(Set.of("2>1"));
        run(11);
        assertThat(everFound).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({"2>1 3>1, 1", "2>1 2>3, 2", "3>2, 2", "2>3 3>2, 3", "1>2 2>1, 2"})
    void shouldBlameOneNodeWithoutWhichAllLinksWork(String links, int node) {
        fail(links.split(" ")).run(2.5);
        assertThat(everFound).containsExactly(node);
        mark(stallAt(2));
        run(10);
        assertThat(outcomes.get(2).findings()).isEqualTo(Findings.NONE);
    }

    @Test
    void shouldBlameANodeWhoseLinkToTheControllerAlsoStopsItsReports() {
        fail("1>2", "2>1", "reports 1>2", "reports 2>1").run(2.5);
        assertThat(stallAt(1).nodeId()).isEqualTo(2);
    }

    @Test
    void shouldStayCutOffWhenItLearnsThatItIsNoLongerTheController() {
        fail("reports 1", "heartbeats 1", "1>2", "1>3").run(3);
        fail("heartbeats 1").run(0.5);
        assertThat(outcomes.get(1).view().contact()).isEqualTo(Contact.NO_PEER);
    }

    @Test
    void shouldCorrectItsChoiceWhenASecondLinkShowsTheFaultyEnd() {
        fail("2>3", "3>2").run(3);
        mark(stallAt(1));
        fail("2>1").run(3);
        mark(stallAt(1));
        run(1);
        assertThat(everFound).containsExactly(2, 3);
        assertThat(outcomes.get(1).findings().recovered()).containsExactly(3);
    }

    @Test
    void shouldWaitLongerEachTimeTheSameControllerDoesNotCommit() {
        fail("commits 1").run(3);
        assertThat(shunned()).containsExactly(0, 1, 1);
        leader = new LeaderInfo(2, 2, false);
        fail("commits 2").run(3);
        assertThat(shunned()).containsExactly(2, 0, 2);
        leader = new LeaderInfo(1, 3, false);
        run(3);
        assertThat(shunned()).doesNotContain(1);
        run(2);
        assertThat(shunned()).containsExactly(0, 1, 1);
    }

    @Test
    void shouldShunADeposedControllerForAsLongAsItIsFenced() {
        fail("commits 1").run(3);
        leader = new LeaderInfo(2, 2, false);
        world.apply(new FenceBrokers(List.of(ref(1)), "silent"));
        run(60);
        assertThat(shunned()).containsExactly(0, 1, 1);
        world.apply(new UnfenceBroker(ref(1)));
        run(1);
        assertThat(shunned()).containsOnly(0);
    }

    @Test
    void shouldNotCountTheDowntimeOfANodeAsAWaitOfItsLinks() {
        world.apply(new FenceBrokers(List.of(ref(3)), "silent"));
        fail("1>3", "3>1").run(60);
        world.apply(new UnfenceBroker(ref(3)));
        run(1);
        assertThat(outcomes.values()).allMatch(outcome -> outcome.view().waits().isEmpty());
    }

    @Test
    void shouldNotShunAControllerThatOnlyOneVoterMisses() {
        fail("heartbeats 2").run(10);
        assertThat(shunned()).containsOnly(0);
    }

    @Test
    void shouldStopShunningWhenTheOthersElectNoLeader() {
        fail("2>1", "3>1").run(3);
        leader = new LeaderInfo(0, 1, false);
        run(7);
        assertThat(shunned()).containsOnly(0);
    }

    @Test
    void shouldEndTheLeaseOfAnIsolatedNodeBeforeOthersFindItUnreachable() {
        fail("reports 1", "heartbeats 1", "1>2", "1>3", "2>1", "3>1").run(2.25);
        assertThat(outcomes.get(1).view().superseded()).isTrue();
        assertThat(outcomes.get(2).findings()).isEqualTo(Findings.NONE);
        run(1.25);
        assertThat(outcomes.get(2).findings().unreachable()).containsExactly(ref(1));
    }

    @Test
    void shouldAllowTimeForTheFirstConnectionsAfterItsStart() {
        monitors.put(1, new ProgressMonitor(SETTINGS, now));
        fail("reports 1", "1>2", "1>3", "heartbeats 1").run(10);
        assertThat(outcomes.get(1).view().isCutOff()).isFalse();
        run(10);
        assertThat(outcomes.get(1).view().isCutOff()).isTrue();
    }

    @Test
    void shouldNotBeCutOffWhenTheOtherVotersAreProvenDown() {
        fail("reports 1", "heartbeats 1", "1>2", "1>3");
        monitors.get(1).onFailure(2, true);
        run(5);
        assertThat(outcomes.get(1).view().contact()).isEqualTo(Contact.NO_PEER);
        monitors.get(1).onFailure(3, true);
        run(1);
        assertThat(outcomes.get(1).view().contact()).isEqualTo(Contact.PEERS_DOWN);
    }
}
