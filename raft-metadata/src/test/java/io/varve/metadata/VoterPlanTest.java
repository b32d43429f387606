// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.VoterPlan.Change;
import io.varve.metadata.VoterPlan.ChangeRequest;
import io.varve.metadata.VoterPlan.Done;
import io.varve.metadata.VoterPlan.HandOver;
import io.varve.metadata.VoterPlan.Refused;
import io.varve.metadata.VoterPlan.Step;
import io.varve.metadata.VoterPlan.View;
import io.varve.metadata.VoterSet.Voter;
import io.varve.proto.v1.ErrorReason;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class VoterPlanTest {

    private static Voter voter(String name) {
        return new Voter(name, Character.digit(name.charAt(0), 10), "", "");
    }

    private static VoterSet voters(String... names) {
        return new VoterSet(7, Arrays.stream(names).map(VoterPlanTest::voter).toList());
    }

    private static Step next(ChangeRequest request, VoterSet now, Set<Integer> reachable, String newcomer) {
        return VoterPlan.next(
                request,
                new View(
                        now,
                        "1a",
                        reachable,
                        Optional.of(newcomer).filter(n -> !n.isEmpty()).map(VoterPlanTest::voter)));
    }

    private static ChangeRequest request(int remove, int add) {
        return new ChangeRequest(remove, add, false);
    }

    private static void assertChange(Step step, String... names) {
        assertThat(step)
                .isInstanceOfSatisfying(
                        Change.class,
                        change ->
                                assertThat(change.to()).extracting(Voter::name).containsExactlyInAnyOrder(names));
    }

    private static void assertRefused(Step step, ErrorReason reason, String words) {
        assertThat(step).isInstanceOfSatisfying(Refused.class, refused -> {
            assertThat(refused.why().reason()).isEqualTo(reason);
            assertThat(refused.why().message()).contains(words);
        });
    }

    @Test
    void shouldPutANewDiskInPlaceOfALostOneInOneStep() {
        var now = voters("1a", "2a", "3a");
        assertChange(next(request(2, 2), now, Set.of(1, 3), "2b"), "1a", "2b", "3a");
        assertThat(next(request(2, 2), voters("1a", "2b", "3a"), Set.of(1, 2, 3), "2b"))
                .isInstanceOf(Done.class);
    }

    @Test
    void shouldAddBeforeItRemovesWhereHalfOfTheVotersWouldBeNew() {
        assertChange(next(request(1, 4), voters("1a"), Set.of(1), "4a"), "1a", "4a");
        var again = new ChangeRequest(1, 4, true);
        assertThat(next(again, voters("1a", "4a"), Set.of(1, 4), "4a")).isEqualTo(new HandOver(voter("4a")));
        assertThat(next(again, voters("4a"), Set.of(4), "4a")).isInstanceOf(Done.class);
    }

    @Test
    void shouldRefuseWhatWouldLoseTheMajority() {
        var now = voters("1a", "2a", "3a");
        assertRefused(
                next(request(3, 0), now, Set.of(1, 3), ""),
                ErrorReason.ERROR_REASON_NOT_ENOUGH_VOTERS,
                "node 2 cannot be reached");
        assertRefused(
                next(request(1, 0), voters("1a"), Set.of(1), ""),
                ErrorReason.ERROR_REASON_NOT_ENOUGH_VOTERS,
                "last voter");
        assertRefused(
                next(request(1, 0), voters("1a", "2a"), Set.of(1), ""),
                ErrorReason.ERROR_REASON_NOT_ENOUGH_VOTERS,
                "could lead");
        assertChange(next(request(2, 0), now, Set.of(1, 3), ""), "1a", "3a");
    }

    @Test
    void shouldRefuseWhatIsNoChangeOfTheseVoters() {
        var now = voters("1a", "2a", "3a");
        var all = Set.of(1, 2, 3);
        assertRefused(
                next(request(4, 0), now, all, ""),
                ErrorReason.ERROR_REASON_VOTER_NOT_FOUND,
                "consists of nodes 1, 2, 3");
        assertRefused(
                next(request(4, 4), now, all, "4a"), ErrorReason.ERROR_REASON_VOTER_NOT_FOUND, "node 4 is not a voter");
        assertRefused(
                next(request(1, 2), now, all, "2a"),
                ErrorReason.ERROR_REASON_DUPLICATE_VOTER,
                "already a voter, so it cannot replace");
        assertRefused(
                next(request(0, 2), now, Set.of(1, 3), "2b"),
                ErrorReason.ERROR_REASON_DUPLICATE_VOTER,
                "a disk that it no longer has");
        assertRefused(next(request(0, 0), now, all, ""), ErrorReason.ERROR_REASON_INVALID_REQUEST, "names no voter");
    }

    @Test
    void shouldFindDoneWhatWasInterruptedAfterItsLastStep() {
        assertThat(next(new ChangeRequest(3, 0, true), voters("1a", "2a"), Set.of(1, 2), ""))
                .isInstanceOf(Done.class);
        assertThat(next(request(0, 2), voters("1a", "2a"), Set.of(1, 2), "2a")).isInstanceOf(Done.class);
        assertThat(next(request(2, 4), voters("1a", "3a", "4a"), Set.of(1, 3, 4), "4a"))
                .isInstanceOf(Done.class);
        assertThat(List.of(request(1, 2).isSame(new ChangeRequest(1, 2, true)))).containsExactly(true);
    }
}
