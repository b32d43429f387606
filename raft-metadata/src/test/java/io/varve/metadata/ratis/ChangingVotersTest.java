// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.metadata.VoterSet;
import io.varve.metadata.ratis.RaftStartException.Kind;
import io.varve.proto.v1.ErrorReason;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Adds and removes voters while the quorum keeps committing. */
@Timeout(180)
@Tag("release")
class ChangingVotersTest {

    @TempDir
    Path directory;

    private VoterGroup group(int count) throws Exception {
        var group = new VoterGroup(directory, count, RaftSettings.Tuning.DEFAULT).startAll();
        group.voter(group.leader()).populate("first");
        return group;
    }

    private Path disk(String name) {
        return directory.resolve(name);
    }

    private static void awaitNoVote(Voter voter) throws Exception {
        assertThat(voter.fatal.get(VoterGroup.LIMIT.toSeconds(), TimeUnit.SECONDS))
                .isInstanceOfSatisfying(
                        RaftStartException.class, e -> assertThat(e.kind()).isEqualTo(Kind.NO_VOTE));
    }

    @Test
    void shouldGrowFromOneVoterToThreeAndGoOnWithoutTheFirst() throws Exception {
        try (var group = group(1)) {
            group.join(2, disk("2"));
            group.vote(1, 2);
            group.join(3, disk("3"));
            group.vote(1, 2, 3);
            group.voter(group.leader()).create("orders");
            group.awaitTopicEverywhere("orders");

            group.kill(1);

            group.voter(group.leader()).create("more");
            group.start(1);
            group.awaitTopicEverywhere("more");
        }
    }

    @Test
    void shouldReplaceAVoterWhoseDiskIsGoneInOneStep() throws Exception {
        try (var group = group(3)) {
            int lost = group.followers().get(0);
            String former = group.voter(lost).quorum.name();
            group.kill(lost);
            group.voter(group.leader()).create("meanwhile");

            group.join(lost, disk("new"));
            group.vote(1, 2, 3);

            assertThat(group.voter(lost).quorum.name()).isNotEqualTo(former);
            assertThat(group.voter(group.leader()).quorum.voters().contains(former))
                    .isFalse();
            group.awaitTopicEverywhere("meanwhile");
            group.kill(group.leader());
            group.voter(group.leader()).create("after");
            group.awaitTopicEverywhere("after");
        }
    }

    @Test
    void shouldTellAVoterThatTheOthersGoOnWithoutIt() throws Exception {
        try (var group = group(3)) {
            int removed = group.followers().get(0);
            var rest = new ArrayList<>(List.of(1, 2, 3));
            rest.remove((Integer) removed);

            group.vote(rest.toArray(Integer[]::new));

            awaitNoVote(group.voter(removed));
            group.stop(removed);
            group.voter(group.leader()).create("without");
        }
    }

    @Test
    void shouldRefuseAChangeOfVotersThatAreNotTheseAnyMore() throws Exception {
        try (var group = group(3)) {
            var before = group.voter(group.leader()).quorum.voters();
            int lost = group.followers().get(0);
            group.kill(lost);
            group.join(lost, disk("new"));
            group.vote(1, 2, 3);

            assertThatThrownBy(() -> group.voter(group.leader())
                            .quorum
                            .changeVoters(before, before.voters())
                            .get(20, TimeUnit.SECONDS))
                    .satisfies(e -> assertThat(Voter.rejection(e).reason())
                            .isEqualTo(ErrorReason.ERROR_REASON_INVALID_UPDATE_VERSION));
        }
    }

    /** A voter that was replaced while it was down still has its log and an outdated set of voters. */
    @Test
    void shouldNeverHaveASecondQuorumOfVotersThatWereReplacedOneByOne() throws Exception {
        try (var group = group(3)) {
            for (int id = 1; id <= 3; id++) {
                group.kill(id);
                group.voter(group.leader()).create("t" + id);
                group.join(id + 3, disk("" + (id + 3)));
                var voters = new ArrayList<Integer>();
                for (int next = id + 1; next <= id + 3; next++) {
                    voters.add(next);
                }
                group.vote(voters.toArray(Integer[]::new));
            }

            // Former voters 2 and 3 both know voter 4.
            if (group.leader() != 4) {
                var leader = group.voter(group.leader()).quorum;
                leader.handOver(group.voter(4).quorum.name()).get(20, TimeUnit.SECONDS);
            }

            var former = List.of(group.start(1), group.start(2), group.start(3));

            awaitNoVote(former.get(1));
            awaitNoVote(former.get(2));
            group.voter(group.leader()).create("last");
            assertThat(former).noneMatch(voter -> voter.ready.isDone());
            assertThat(former)
                    .noneMatch(voter -> voter.quorum.image().topic("last").isPresent());
        }
    }

    /** The voter restarts before the leader adds it. */
    @Test
    void shouldAddAVoterThatWasStartedAgainBeforeItCounted() throws Exception {
        try (var group = group(3)) {
            VoterSet.Voter joined = group.join(4, disk("4"));
            group.kill(4);
            group.start(4);
            assertThat(group.named(4)).isEqualTo(joined);

            group.vote(1, 2, 3, 4);
            group.kill(4);
            group.voter(group.leader()).create("orders");
            group.start(4);

            group.awaitTopicEverywhere("orders");
        }
    }
}
