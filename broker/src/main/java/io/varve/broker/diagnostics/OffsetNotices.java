// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.broker.group.OffsetRisk;
import io.varve.broker.group.OffsetRisk.Finding;
import io.varve.broker.group.OffsetRisk.Limit;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.AclWords;
import io.varve.proto.DeletedRecords;
import io.varve.proto.HealthReason;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.GroupOffset;
import io.varve.record.Sizes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Describes the offsets that have an {@link OffsetRisk}, for the health check and for the explanation of a group. Stateless. */
final class OffsetNotices {
    private static final int NAMED_MAX = 5;

    private OffsetNotices() {}

    static List<ClusterProblem> of(List<Finding> findings, MetadataImage image) {
        List<ClusterProblem> notices = new ArrayList<>();
        for (OffsetRisk risk : OffsetRisk.values()) {
            List<Finding> same =
                    findings.stream().filter(found -> found.risk() == risk).toList();
            same.stream()
                    .limit(NAMED_MAX)
                    .forEach(found -> describe(found, image).ifPresent(notices::add));
            int rest =
                    same.stream().skip(NAMED_MAX).mapToInt(Finding::partitions).sum();
            if (rest > 0) {
                String where = switch (risk) {
                    case OFFSET_BEYOND_END -> "beyond the end";
                    case GROUP_RECORDS_DELETED -> "behind the log start";
                    case GROUP_RETENTION_NEAR -> "near the retention limit";
                };
                HealthReason reason = HealthReason.valueOf(risk.name());
                notices.add(reason.finding(
                        "",
                        "at least " + rest + " more committed offsets are " + where + " of their partitions",
                        -1,
                        rest,
                        "resolve the notices above to see the next ones; `varve why group/GROUP` checks one group"));
            }
        }
        return notices;
    }

    /** Returns empty if the retention has been raised since the finding. */
    private static Optional<ClusterProblem> describe(Finding found, MetadataImage image) {
        GroupOffset at = found.first();
        String group = AclWords.shell(found.group());
        String partition = at.getTopic() + ":" + at.getPartition();
        String delete = "; if the group is unused, run `varve group delete " + group + "`";
        return switch (found.risk()) {
            case OFFSET_BEYOND_END ->
                notice(
                        found,
                        "group %s has committed offset %d for %s, which ends at %d, so it may skip new records"
                                .formatted(group, at.getCommitted(), partition, at.getEndOffset()),
                        ("stop its consumers, then run `varve group reset-offsets %s -t %s --to %d --execute`, or"
                                        + " choose an earlier offset to read the records that were written in the meantime")
                                .formatted(group, partition, at.getEndOffset()));
            case GROUP_RECORDS_DELETED ->
                notice(
                        found,
                        DeletedRecords.message(
                                "group " + group,
                                at.getTopic(),
                                at.getPartition(),
                                at.getCommitted(),
                                at.getStartOffset()),
                        DeletedRecords.remedy(found.group(), at.getTopic()) + delete);
            case GROUP_RETENTION_NEAR ->
                OffsetRisk.nearLimit(image, at.getTopic(), OffsetRisk.ageMillis(at), at.getLagBytes())
                        .flatMap(limit -> notice(
                                found,
                                "the next record of group " + group + " in " + partition + " "
                                        + near(limit, OffsetRisk.ageMillis(at), at.getLagBytes()),
                                raise(limit, at.getTopic()) + ", or let its consumers catch up" + delete));
        };
    }

    /** Completes a sentence whose subject is the first record of a backlog. */
    static String near(Limit limit, long ageMillis, long bytes) {
        return limit.isTime()
                ? "is %s old, and retention deletes records after %s"
                        .formatted(MqttFindings.span(ageMillis), MqttFindings.span(limit.value()))
                : "is about %s before the end, and retention keeps %s"
                        .formatted(Sizes.of(bytes), Sizes.of(limit.value()));
    }

    static String raise(Limit limit, String topic) {
        return "keep records longer with `varve topic alter %s --set %s=%s`"
                .formatted(topic, limit.config(), limit.isTime() ? "TIME" : "SIZE");
    }

    private static Optional<ClusterProblem> notice(Finding found, String message, String nextStep) {
        String others =
                found.partitions() == 1 ? "" : "; " + found.partitions() + " partitions of the topic are affected";
        return Optional.of(HealthReason.valueOf(found.risk().name())
                .finding("group=" + AclWords.shell(found.group()), message + others, -1, found.partitions(), nextStep));
    }
}
