// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.broker.group.OffsetRisk.Finding;
import io.varve.broker.security.Caller;
import io.varve.metadata.access.SecurityImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.v1.ClusterProblem;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/** The notices that name ACLs, groups or topics, and therefore depend on what the caller may describe. <i>Thread-safe.</i> */
final class CallerNotices {
    private final Supplier<MetadataImage> image;
    private final List<TopicPurpose> internalTopics;
    private final Function<Caller, CompletableFuture<List<Finding>>> offsetsAtRisk;

    // Volatile: a thread that finds it outdated recomputes it, and concurrent results are equal.
    private volatile SecurityNotices security = SecurityNotices.of(SecurityImage.EMPTY);

    CallerNotices(
            Supplier<MetadataImage> image,
            List<TopicPurpose> internalTopics,
            Function<Caller, CompletableFuture<List<Finding>>> offsetsAtRisk) {
        this.image = image;
        this.internalTopics = internalTopics;
        this.offsetsAtRisk = offsetsAtRisk;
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
        return offsetsAtRisk.apply(caller).thenApply(found -> {
            notices.addAll(OffsetNotices.of(found, now));
            return notices;
        });
    }
}
