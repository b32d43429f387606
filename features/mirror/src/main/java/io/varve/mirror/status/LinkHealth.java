// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.status;

import io.varve.mirror.api.Provenance;
import io.varve.proto.HealthReason;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.MirrorDescription;
import io.varve.proto.v1.MirrorFinding;
import io.varve.proto.v1.MirrorStateCopy;
import io.varve.proto.v1.MirrorTopicDescription;
import io.varve.proto.v1.MirrorTopicState;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Derives the problems and notices of a link from its description, for every command and page that shows them. */
public final class LinkHealth {
    /** X16. The alert {@code VarveMirrorCheckpointOld} has the same threshold. */
    static final long OLD_CHECKPOINT_MILLIS = Duration.ofMinutes(5).toMillis();

    /** The most topics or errors that are named for one reason. */
    private static final int NAMED = 5;

    /** The findings about a topic that leave no record uncopied. */
    static final Set<String> HARMLESS = Set.of("CONFIG_REFUSED", "UNKNOWN_TOPIC");

    private static final String OPERATOR = "OPERATOR";
    private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]");

    private final MirrorDescription link;
    private final String name;
    private final MirrorDescription.Builder assessed;

    private LinkHealth(MirrorDescription link) {
        this.link = link;
        this.name = link.getName();
        this.assessed = link.toBuilder().clearProblems().clearNotices();
    }

    /** Returns the description with its problems and notices. */
    public static MirrorDescription assess(MirrorDescription link) {
        LinkHealth health = new LinkHealth(link);
        health.pauses();
        health.errors();
        health.checkpoint();
        health.losses();
        health.omissions();
        health.state();
        return health.assessed.build();
    }

    private void pauses() {
        String resume = "`varve mirror resume " + name + "`";
        if (link.getPauseReason().equals(OPERATOR)) {
            assessed.addNotices(finding(HealthReason.MIRROR_PAUSED, "an operator paused link " + name, resume));
        } else if (!link.getPauseReason().isEmpty()) {
            add(finding(
                    HealthReason.MIRROR_PAUSED,
                    "link " + name + " was paused by a quorum recovery, which may have lost a promotion",
                    "promote again the topics that were promoted before the recovery, and then run " + resume));
        }
        List<MirrorTopicDescription> byOperator =
                topics(topic -> topic.getPauseReason().equals(OPERATOR));
        if (!byOperator.isEmpty()) {
            assessed.addNotices(finding(
                    HealthReason.MIRROR_PAUSED,
                    "an operator paused " + names(byOperator) + " of link " + name,
                    resume));
        }
        List<MirrorTopicDescription> failed = topics(topic ->
                !topic.getPauseReason().isEmpty() && !topic.getPauseReason().equals(OPERATOR));
        failed.stream().limit(NAMED).map(this::paused).forEach(this::add);
        if (failed.size() > NAMED) {
            add(finding(
                    HealthReason.MIRROR_PAUSED,
                    "link " + name + " has also paused " + names(failed.subList(NAMED, failed.size())),
                    "`varve why TOPIC` explains each of them"));
        }
    }

    private ClusterProblem.Builder paused(MirrorTopicDescription topic) {
        String selected = name + " --topics " + topic.getName();
        String recopy = "delete the topic here, which starts a new copy";
        String nextStep = switch (topic.getPauseReason()) {
            case "STALE", "MISSING_TAIL" ->
                recopy + ", or continue with `varve mirror resume " + selected + " --accept-loss`";
            case "DIVERGED", "SOURCE_RECREATED" ->
                "keep this copy with `varve mirror promote " + selected + " --force`, or export it and " + recopy;
            case "SOURCE_DELETED" ->
                "keep this copy with `varve mirror promote " + selected + " --force`, or delete the topic here too";
            default -> "remove the cause and run `varve mirror resume " + selected + "`, or " + recopy;
        };
        String cause = topic.getMessage().isEmpty() ? "" : ": " + topic.getMessage();
        return finding(
                        HealthReason.MIRROR_PAUSED,
                        "link " + name + " paused topic " + topic.getName() + " as " + topic.getPauseReason() + cause,
                        nextStep)
                .setSubject("topic=" + topic.getName())
                .setAffectedPartitions(topic.getPartitionCount());
    }

    private void errors() {
        Map<Boolean, List<MirrorFinding>> isLocal = link.getErrorsList().stream()
                .collect(Collectors.partitioningBy(error -> error.getReason().equals("NODE_UNAVAILABLE")));
        for (String message : messages(isLocal.getOrDefault(false, List.of()))) {
            add(finding(
                    HealthReason.MIRROR_SOURCE_UNAVAILABLE,
                    "link " + name + ": " + message,
                    "`varve mirror check " + name + "` tests the source from every node"));
        }
        for (String message : messages(isLocal.getOrDefault(true, List.of()))) {
            add(finding(
                    HealthReason.MIRROR_STATUS_INCOMPLETE,
                    "the status of link " + name + " is incomplete: " + message,
                    "`varve broker list` shows which nodes are alive"));
        }
    }

    private static List<String> messages(List<MirrorFinding> errors) {
        return errors.stream()
                .map(MirrorFinding::getMessage)
                .distinct()
                .limit(NAMED)
                .toList();
    }

    private void checkpoint() {
        if (!link.getPauseReason().isEmpty()
                || topics(topic -> topic.getState() == MirrorTopicState.MIRROR_TOPIC_STATE_FOLLOWING)
                        .isEmpty()) {
            return; // X16: no checkpoint is due.
        }
        String blocker = link.getCheckpointBlocker();
        long ageMillis = link.getCheckpointAgeMs();
        String cause = blocker.isEmpty() ? "" : ": " + blocker;
        String nextStep = blocker.isEmpty()
                ? "`varve mirror check " + name + "` tests the source from every node"
                : "remove that cause, such as an open transaction on the source, or leave its topic out with `varve mirror pause "
                        + name + " --topics TOPIC`, or its group with `varve mirror alter " + name + " --groups`";
        if (ageMillis >= OLD_CHECKPOINT_MILLIS) {
            String message = "link %s last copied committed offsets %d minutes ago%s"
                    .formatted(name, Duration.ofMillis(ageMillis).toMinutes(), cause);
            add(finding(HealthReason.MIRROR_CHECKPOINT_OLD, message, nextStep).setSinceMs(ageMillis));
        } else if (ageMillis < 0 && !blocker.isEmpty()) {
            add(finding(
                    HealthReason.MIRROR_NO_CHECKPOINT,
                    "link " + name + " has not copied committed offsets yet" + cause,
                    "if this lasts, " + nextStep));
        }
    }

    private void omissions() {
        List<MirrorFinding> topics = link.getSkippedList().stream()
                .filter(one -> one.getSubject().startsWith("topic=") && !HARMLESS.contains(one.getReason()))
                .toList();
        summary(HealthReason.MIRROR_TOPIC_NOT_COPIED, topics.stream()).ifPresent(this::add);
        summary(
                        HealthReason.MIRROR_STATE_SKIPPED,
                        link.getNotCopiedList().stream()
                                .filter(one -> one.getReason().equals("STATE_SKIPPED")))
                .ifPresent(this::add);
        summary(
                        HealthReason.MIRROR_REMOVED_ON_SOURCE,
                        link.getLeftoversList().stream()
                                .filter(one -> one.getReason().equals(Provenance.REMOVED)))
                .ifPresent(this::add);
    }

    private Optional<ClusterProblem.Builder> summary(HealthReason reason, Stream<MirrorFinding> findings) {
        return findings.findFirst()
                .map(first -> finding(
                        reason,
                        "link " + name + ": " + first.getMessage(),
                        "`varve mirror status " + name + "` lists all such findings with their next steps"));
    }

    private void state() {
        MirrorStateCopy copy = link.getState();
        boolean isOld = copy.getAgeMs() >= OLD_CHECKPOINT_MILLIS;
        if (link.getPauseReason().isEmpty() && (copy.getFailed() || isOld)) {
            String message = "link " + name
                    + (isOld
                            ? " last copied the cluster state " + copy.getAgeMs() / 60_000 + " minutes ago"
                            : " cannot copy the cluster state")
                    + (copy.getBlocker().isEmpty() ? "" : ": " + copy.getBlocker());
            add(finding(
                    HealthReason.MIRROR_STATE_NOT_COPIED,
                    message,
                    "`varve mirror check " + name + "` tests the permission and the key on every node"));
        } else if (copy.getAgeMs() < 0 && !copy.getBlocker().isEmpty()) {
            assessed.addNotices(finding(
                    HealthReason.MIRROR_STATE_NOT_COPIED,
                    "link " + name + " has not copied the cluster state yet: " + copy.getBlocker(),
                    "if this lasts, remove that cause"));
        } else if (link.getSettings().getCluster()
                && !link.hasState()
                && !topics(topic -> topic.getState() != MirrorTopicState.MIRROR_TOPIC_STATE_PROMOTED)
                        .isEmpty()) {
            add(finding(
                    HealthReason.MIRROR_STATE_NOT_COPIED,
                    "link " + name
                            + " still has mirror topics, but a promotion has ended its copy of the cluster state",
                    "promote the other topics, or accept this with `varve mirror alter " + name + " --no-cluster`"));
        }
    }

    private void losses() {
        List<MirrorTopicDescription> written = topics(topic -> topic.getSourceWritesAfterPromotion() > 0);
        if (!written.isEmpty()) { // X21
            long offsets = written.stream()
                    .mapToLong(MirrorTopicDescription::getSourceWritesAfterPromotion)
                    .sum();
            add(
                    finding(
                            HealthReason.MIRROR_SOURCE_WRITTEN,
                            "since the promotion of %s, the source of link %s has gained %d offsets that are not copied"
                                    .formatted(names(written), name, offsets),
                            "move the source's remaining producers, and copy these records yourself; deleting the link ends this report"));
        }
        List<MirrorTopicDescription> overtaken = topics(topic -> topic.getSkippedOffsets() > 0);
        if (!overtaken.isEmpty()) { // X12
            long offsets = overtaken.stream()
                    .mapToLong(MirrorTopicDescription::getSkippedOffsets)
                    .sum();
            add(finding(
                    HealthReason.MIRROR_OFFSETS_SKIPPED,
                    "the source deleted %d offsets of %s before link %s had copied them"
                            .formatted(offsets, names(overtaken), name),
                    "raise the source's retention, or the link's throttle"));
        }
    }

    private List<MirrorTopicDescription> topics(Predicate<MirrorTopicDescription> chosen) {
        return link.getTopicsList().stream().filter(chosen).toList();
    }

    private static String names(List<MirrorTopicDescription> topics) {
        return (topics.size() == 1 ? "topic " : "topics ")
                + topics.stream()
                        .limit(NAMED)
                        .map(MirrorTopicDescription::getName)
                        .collect(Collectors.joining(", "))
                + (topics.size() > NAMED ? " and " + (topics.size() - NAMED) + " more" : "");
    }

    private ClusterProblem.Builder finding(HealthReason reason, String message, String nextStep) {
        return finding(reason, "link=" + name, message, nextStep);
    }

    static ClusterProblem.Builder finding(HealthReason reason, String subject, String message, String nextStep) {
        return reason.finding(subject, printable(message), nextStep).toBuilder();
    }

    /** An operator's pause and a first copy that is still to come bypass this, because they are only notices. */
    private void add(ClusterProblem.Builder finding) {
        if (HealthReason.severityOf(finding.build()) == HealthReason.Severity.NOTICE) {
            assessed.addNotices(finding);
        } else {
            assessed.addProblems(finding);
        }
    }

    /** Keeps a source's text from starting a line or controlling a terminal. */
    public static String printable(String text) {
        return UNPRINTABLE.matcher(text).replaceAll(" ");
    }
}
