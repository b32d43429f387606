// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import java.util.List;

/** The invariants of replication, metadata and groups. */
final class Invariants {
    private Invariants() {}

    /** Returns them in the order in which they are checked. A failure names the first one that is violated. */
    static List<Invariant> all(Evidence e, PositionsStay positions) {
        return List.of(
                new DenseOffsets(e),
                new OneLeaderPerEpoch(e),
                new EpochsNeverFall(e),
                new LogMatching(e),
                new NoTruncationBelowHighWatermark(e),
                new StateMachineSafety(e),
                new CandidateCompleteness(e),
                new LeaderCompleteness(e),
                new HighWatermarkRule(e),
                new OffsetsInOrder(e),
                new StartBelowCommitted(e),
                new TrimsStay(e),
                new FlushedSurvives(e),
                new MembershipShape(e),
                new UncleanStaysOut(e),
                new CautiousElections(e),
                new AckOnlyInEpoch(e),
                new AckedDurability(e),
                new StableVisiblePrefix(e),
                new LatestNeverFalls(e),
                new ImmutableBatches(e),
                new Idempotence(e),
                new ProducerOrder(e),
                new DefiniteErrorsInvisible(e),
                new ProducerStateIsFunctionOfLog(e),
                new DeletedTopicsStayDeleted(e),
                new MetadataMatching(e),
                new AccessKept(e),
                new OneOwner(e),
                new ReadersApart(e),
                positions,
                e.userLogs,
                new MirrorFollowsLog(e),
                new Bounds(e));
    }
}
