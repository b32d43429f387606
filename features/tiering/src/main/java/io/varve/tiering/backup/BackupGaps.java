// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import static io.varve.broker.diagnostics.ProtectionCheck.finding;

import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.RemotePrefix;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TieringConfigs;
import io.varve.proto.v1.ClusterCopy;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Finds what the backup lacks, without reading the store. */
final class BackupGaps {
    private static final int NAMED_MAX = 100;
    private static final String HEALTH = "if this lasts, run `varve cluster health`";

    private BackupGaps() {}

    static ClusterCopy.Builder whileDisabled(MetadataImage image) {
        boolean hasTiered = topics(image, TopicImage::isTiered).findAny().isPresent();
        String lack = hasTiered
                ? "users, ACLs, quotas, cluster configs and MQTT state are not being backed up; `varve remote list` shows the restore points of the tiered topics"
                : "no topic, offset, schema, user, ACL, quota, config or MQTT state is being backed up";
        String step =
                "with remote.url and backup.key.file on every node, run `varve config set cluster backup.enable=true`";
        var copy = ClusterCopy.newBuilder().addProblems(finding("BACKUP_DISABLED", "config=backup.enable", lack, step));
        if (hasTiered) {
            addExcluded(copy, image);
        }
        return copy;
    }

    static ClusterCopy.Builder of(MetadataImage image, Backups.Protection points, long nowMillis, long staleMillis) {
        var copy = ClusterCopy.newBuilder();
        if (points.restorableMillis() > 0) {
            copy.setRestorePointAgeMs(Math.max(0, nowMillis - points.restorableMillis()));
        }
        if (points.consistentMillis() > 0) {
            copy.setConsistentPointAgeMs(Math.max(0, nowMillis - points.consistentMillis()));
        }
        Set<RemotePrefix> prefixes = points.prefixes();
        String recent = "restore point from the last " + staleMillis / 1000 + " s";
        if (prefixes == null) {
            String message = "the active controller has not completed a restore point yet";
            copy.addProblems(finding("RESTORE_POINT_PENDING", "", message, HEALTH));
        } else if (nowMillis - points.restorableMillis() >= staleMillis) {
            copy.addProblems(finding("RESTORE_POINT_OLD", "", "there is no " + recent, HEALTH));
        } else if (nowMillis - points.consistentMillis() >= staleMillis) {
            String message = "there is no consistent " + recent + ": " + points.cutObstacle();
            copy.addProblems(finding("CONSISTENT_POINT_OLD", "", message, HEALTH));
        }
        if (points.isFailing()) {
            copy.addProblems(finding("BACKUP_FAILING", "", points.obstacle(), HEALTH));
        } else if (!points.obstacle().isEmpty()) {
            copy.addNotices(finding("BACKUP_WAITING", "", points.obstacle(), HEALTH));
        }
        new TreeMap<>(points.omitted())
                .forEach((kind, why) -> copy.addProblems(finding(
                        "STATE_OMITTED",
                        "",
                        "the restore point lacks " + (kind.equals("access") ? "the users, roles and ACLs" : kind) + ": "
                                + why,
                        "correct that on every node")));
        addExcluded(copy, image);
        var late = topics(image, one -> isUploaded(one) && prefixes != null && !prefixes.contains(one.remotePrefix()));
        add(copy, "TOPIC_PENDING", "topic", late, "is not in the restore point yet", HEALTH);
        String partial = "has more queue state than a checkpoint holds, so finished records may be delivered again";
        add(copy, "QUEUE_PARTIAL", "group", points.partialQueues().stream(), partial, "reduce its unfinished records");
        return copy;
    }

    private static void addExcluded(ClusterCopy.Builder copy, MetadataImage image) {
        String step = "set " + TieringConfigs.ENABLE + "=true, and unset " + TieringConfigs.COPY_DISABLE;
        var excluded = topics(image, topic -> !isUploaded(topic) && !topic.isRestoring());
        add(copy, "TOPIC_EXCLUDED", "topic", excluded, "is not being backed up", step);
    }

    private static boolean isUploaded(TopicImage topic) {
        return topic.isTiered() && !TieringConfigs.isCopyDisabled(topic);
    }

    private static Stream<String> topics(MetadataImage image, Predicate<TopicImage> test) {
        return image.topics().all().stream()
                .filter(topic -> !topic.internal() && test.test(topic))
                .map(TopicImage::name);
    }

    private static void add(
            ClusterCopy.Builder copy, String reason, String type, Stream<String> names, String lack, String step) {
        List<String> all = names.sorted().toList();
        for (String name : all.subList(0, Math.min(all.size(), NAMED_MAX))) {
            copy.addProblems(finding(reason, type + "=" + name, type + " " + name + " " + lack, step));
        }
        if (all.size() > NAMED_MAX) {
            copy.addProblems(finding(reason, "", "the same applies to " + (all.size() - NAMED_MAX) + " more", step));
        }
    }
}
