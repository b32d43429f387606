// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.status;

import static io.varve.broker.diagnostics.ProtectionCheck.finding;

import io.varve.proto.v1.ClusterCopy;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.MirrorDescription;
import io.varve.proto.v1.MirrorTopicDescription;
import io.varve.proto.v1.MirrorTopicState;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds what a failover to this cluster would lose. */
public final class LinkGaps {
    /** The findings that mean no loss, besides {@link LinkHealth#HARMLESS}. The standby's own super users always differ. */
    private static final Set<String> NOTICES = Set.of("STATE_DIFFERS", "ONLY_HERE", "MIRROR_OFFSETS_SKIPPED");

    private LinkGaps() {}

    public static ClusterCopy.Builder of(MirrorDescription link) {
        var copy = ClusterCopy.newBuilder();
        // These lists are reported item by item, instead of as the summaries of the link's health.
        MirrorDescription health = LinkHealth.assess(link.toBuilder()
                .clearSkipped()
                .clearNotCopied()
                .clearLeftovers()
                .build());
        List<ClusterProblem> all = new ArrayList<>(health.getProblemsList());
        all.addAll(health.getNoticesList());
        Stream.of(link.getSkippedList(), link.getNotCopiedList(), link.getLeftoversList())
                .flatMap(List::stream)
                .forEach(one ->
                        all.add(finding(one.getReason(), one.getSubject(), one.getMessage(), one.getNextStep())));
        for (ClusterProblem one : all) {
            if (NOTICES.contains(one.getReason()) || LinkHealth.HARMLESS.contains(one.getReason())) {
                copy.addNotices(one);
            } else {
                copy.addProblems(one);
            }
        }
        var mirrors = link.getTopicsList().stream()
                .filter(topic -> topic.getState() != MirrorTopicState.MIRROR_TOPIC_STATE_PROMOTED)
                .toList();
        var lags = mirrors.stream().collect(Collectors.summarizingLong(MirrorTopicDescription::getLag));
        var ages = mirrors.stream().collect(Collectors.summarizingLong(MirrorTopicDescription::getCheckpointAgeMs));
        if (link.hasState()) {
            ages.accept(link.getState().getAgeMs());
        }
        if (ages.getCount() == 0) {
            return copy;
        }
        if (link.getSynced() && lags.getMin() >= 0) {
            copy.setLag(lags.getSum());
        }
        if (ages.getMin() >= 0) {
            copy.setRestorePointAgeMs(ages.getMax());
        }
        if (!copy.hasLag() || ages.getMin() < 0 || ages.getMax() >= LinkHealth.OLD_CHECKPOINT_MILLIS) {
            String message = "the link is not known to have caught up with all topics and state"
                    + (link.getCheckpointBlocker().isEmpty() ? "" : ": " + link.getCheckpointBlocker());
            copy.addProblems(finding("MIRROR_BEHIND", "", message, "`varve mirror status " + link.getName() + "`"));
        }
        return copy;
    }
}
