// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.broker.group.OffsetsBeyondEnd.Finding;
import io.varve.broker.security.Caller;
import io.varve.metadata.access.SecurityImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.AclWords;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.GroupOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/** The notices that name ACLs, groups or topics, and therefore depend on what the caller may describe. <i>Thread-safe.</i> */
final class CallerNotices {
    private static final int NAMED_MAX = 5;
    private static final String BEYOND_END = "OFFSET_BEYOND_END";

    private final Supplier<MetadataImage> image;
    private final List<TopicPurpose> internalTopics;
    private final Function<Caller, CompletableFuture<List<Finding>>> offsetsBeyondEnd;

    // Volatile: a thread that finds it outdated recomputes it, and concurrent results are equal.
    private volatile SecurityNotices security = SecurityNotices.of(SecurityImage.EMPTY);

    CallerNotices(
            Supplier<MetadataImage> image,
            List<TopicPurpose> internalTopics,
            Function<Caller, CompletableFuture<List<Finding>>> offsetsBeyondEnd) {
        this.image = image;
        this.internalTopics = internalTopics;
        this.offsetsBeyondEnd = offsetsBeyondEnd;
    }

    /** Call this on a call thread. The future never fails, and completes within a second. */
    CompletableFuture<List<ClusterProblem>> of(Caller caller) {
        MetadataImage now = image.get();
        SecurityNotices known = security;
        if (known.image() != now.security()) {
            known = SecurityNotices.of(now.security());
            security = known;
        }
        List<ClusterProblem> notices = new ArrayList<>(known.visibleTo(caller));
        notices.addAll(ReplicaCountNotices.of(now, internalTopics, caller::seesTopic));
        return offsetsBeyondEnd.apply(caller).thenApply(found -> {
            found.stream().limit(NAMED_MAX).map(CallerNotices::beyondEnd).forEach(notices::add);
            if (found.size() > NAMED_MAX) {
                notices.add(more(found.subList(NAMED_MAX, found.size())));
            }
            return notices;
        });
    }

    private static ClusterProblem beyondEnd(Finding found) {
        GroupOffset first = found.first();
        String group = AclWords.shell(found.group());
        String partition = first.getTopic() + ":" + first.getPartition();
        return HealthCheck.problem(
                BEYOND_END,
                "group=" + group,
                "group %s has committed offset %d for %s, which ends at %d, so it may skip new records%s"
                        .formatted(
                                group,
                                first.getCommitted(),
                                partition,
                                first.getEndOffset(),
                                found.partitions() == 1
                                        ? ""
                                        : "; " + found.partitions() + " partitions of the topic are affected"),
                -1,
                found.partitions(),
                ("stop its consumers, then run `varve group reset-offsets %s -t %s --to %d --execute`, or"
                                + " choose an earlier offset to read the records that were written in the meantime")
                        .formatted(group, partition, first.getEndOffset()));
    }

    private static ClusterProblem more(List<Finding> rest) {
        int partitions = rest.stream().mapToInt(Finding::partitions).sum();
        return HealthCheck.problem(
                BEYOND_END,
                "",
                "at least " + partitions + " more committed offsets are beyond the end of their partitions",
                -1,
                partitions,
                "reset the offsets above to see the next ones; `varve group lag GROUP` shows the"
                        + " committed and end offsets");
    }
}
