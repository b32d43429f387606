// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.metadata.MetadataRejection;
import io.varve.metadata.QuorumListener;
import io.varve.metadata.VoterSet;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Adds, removes, lost disks, kills and old disks that come back, in an order that a seed decides. */
@Timeout(300)
@Tag("release")
class VotersInAnyOrderTest {

    private static final int NODES = 6;
    private static final int STEPS = 9;

    @TempDir
    Path directory;

    private final ConcurrentHashMap<Long, String> leaders = new ConcurrentHashMap<>(); // by term
    private final List<String> wrong = new CopyOnWriteArrayList<>();
    private final TreeSet<Integer> voters = new TreeSet<>(List.of(1, 2, 3));
    private final TreeMap<Integer, Integer> disks = new TreeMap<>(); // how many each node has had

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4})
    void shouldKeepOneQuorumAndAllDecisions(long seed) throws Exception {
        var random = new Random(seed);
        var history = new ArrayList<String>();
        try (var group = new VoterGroup(directory, 3, RaftSettings.Tuning.DEFAULT).startAll()) {
            group.running.values().forEach(this::watch);
            group.voter(leader(group)).populate("t");
            for (int step = 0; step < STEPS; step++) {
                history.add(step(group, random, step));
                create(group, "t" + step);
            }
            int leader = leader(group);
            for (int step = 0; step < STEPS; step++) {
                assertThat(group.voter(leader).quorum.image().topic("t" + step))
                        .as("seed %d: %s", seed, history)
                        .isPresent();
            }
            assertThat(wrong).as("seed %d: %s", seed, history).isEmpty();
        }
    }

    /** Performs a random step, after which all voters are running. */
    private String step(VoterGroup group, Random random, int step) throws Exception {
        var present = List.copyOf(voters);
        int one = present.get(random.nextInt(present.size()));
        switch (random.nextInt(voters.size() < 3 ? 1 : voters.size() > 4 ? 4 : 5)) {
            case 0 -> {
                return add(group, another(random));
            }
            case 1 -> {
                voters.remove(one);
                if (leader(group) == one) {
                    handOver(group, one);
                }
                vote(group);
                group.kill(one);
                return "removed " + one;
            }
            case 2 -> {
                group.kill(one);
                watch(group.start(one));
                return "killed " + one;
            }
            case 3 -> {
                // The disk is replaced. The old one may return under its obsolete voter name.
                boolean comesBack = random.nextBoolean();
                group.kill(one);
                var old = group.settings(one);
                join(group, one);
                vote(group);
                if (comesBack) {
                    var former = Voter.start(new RaftSettings(
                            old.identity(),
                            old.directory(),
                            old.bindHost(),
                            Voter.freePort(),
                            old.initialVoters(),
                            old.tuning(),
                            Optional.empty()));
                    watch(former);
                    create(group, "former" + step);
                    former.quorum.kill();
                }
                return "replaced " + one + (comesBack ? ", whose old disk came back" : "");
            }
            default -> {
                return add(group, another(random));
            }
        }
    }

    /** A busy machine can cause an election at any time. The result of a repeated creation is a refusal, which is no failure here. */
    private void create(VoterGroup group, String topic) {
        await().atMost(Duration.ofMinutes(1))
                .pollDelay(Duration.ZERO)
                .pollInSameThread()
                .ignoreExceptionsMatching(failure -> failure.getCause() instanceof MetadataRejection)
                .untilAsserted(() -> group.voter(leader(group)).create(topic));
    }

    private int another(Random random) {
        var others = new ArrayList<Integer>();
        for (int id = 1; id <= NODES; id++) {
            if (!voters.contains(id)) {
                others.add(id);
            }
        }
        return others.get(random.nextInt(others.size()));
    }

    private String add(VoterGroup group, int id) throws Exception {
        join(group, id);
        voters.add(id);
        vote(group);
        return "added " + id;
    }

    private void join(VoterGroup group, int id) throws Exception {
        leader(group);
        group.join(id, directory.resolve("disk" + disks.merge(id, 1, Integer::sum) + "of" + id));
        watch(group.voter(id));
    }

    private void vote(VoterGroup group) throws Exception {
        leader(group);
        group.vote(voters.toArray(Integer[]::new));
    }

    private int leader(VoterGroup group) {
        return group.leader();
    }

    private void handOver(VoterGroup group, int from) throws Exception {
        VoterSet.Voter to = group.named(voters.first());
        group.voter(from).quorum.handOver(to.name()).get(20, java.util.concurrent.TimeUnit.SECONDS);
    }

    private void watch(Voter voter) {
        voter.quorum.addListener(new QuorumListener() {
            @Override
            public void onLeaderReady(long term) {
                String other = leaders.putIfAbsent(term, voter.quorum.name());
                if (other != null && !other.equals(voter.quorum.name())) {
                    wrong.add("term " + term + " has two leaders: " + other + " and " + voter.quorum.name());
                }
            }
        });
    }
}
