// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mirror;

import io.varve.cli.Table;
import io.varve.cli.Units;
import io.varve.proto.v1.CheckMirrorResponse;
import io.varve.proto.v1.MirrorDescription;
import io.varve.proto.v1.MirrorFinding;
import io.varve.proto.v1.MirrorSettings;
import io.varve.proto.v1.MirrorTopicDescription;
import io.varve.proto.v1.MirrorTopicState;
import io.varve.proto.v1.PromoteMirrorResponse;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The responses of the mirror service as text. Names and messages may come from the source, so all of them are escaped. Stateless. */
final class MirrorReport {
    private static final int NAMED = 10;

    private MirrorReport() {}

    static String check(CheckMirrorResponse check) {
        String source = check.getSourceClusterId().isEmpty()
                ? ""
                : line("source  cluster " + check.getSourceClusterId() + " with "
                                + named(check.getBrokersList(), "broker"))
                        + line("copies  " + named(check.getTopicsList(), "topic") + " with "
                                + Units.counted(check.getPartitions(), "partition"))
                        + line("        the offsets of " + named(check.getGroupsList(), "group"));
        return source + findings("warning", check.getWarningsList()) + findings("problem", check.getProblemsList());
    }

    static String link(MirrorDescription link) {
        MirrorSettings settings = link.getSettings();
        String source = settings.getBootstrapCount() == 0
                ? link.getName() + ".properties"
                : String.join(",", settings.getBootstrapList());
        StringBuilder text = new StringBuilder(line("LINK " + link.getName() + "   SOURCE " + source + "   CLUSTER "
                + Table.orDash(link.getSourceClusterId())
                + (link.getPauseReason().isEmpty() ? "" : "   PAUSED")));
        text.append(line(settings(settings)));
        text.append(line("CHECKPOINT " + age(link.getCheckpointAgeMs())
                + (link.getCheckpointAgeMs() < 0 ? "" : ", with " + Units.counted(link.getGroups(), "group"))
                + (link.getCheckpointBlocker().isEmpty() ? "" : "; " + link.getCheckpointBlocker())));
        if (link.hasState()) {
            String blocker = link.getState().getBlocker();
            text.append(line(
                    "CLUSTER STATE " + age(link.getState().getAgeMs()) + (blocker.isEmpty() ? "" : "; " + blocker)));
        }
        if (link.getPromotedGroupsCount() > 0) {
            text.append(line("PROMOTED " + named(link.getPromotedGroupsList(), "group")));
        }
        if (!FirstCopy.isOver(link)) {
            text.append(line("PROGRESS " + FirstCopy.progress(link)));
        }
        if (link.getTopicsCount() > 0) {
            text.append('\n').append(topics(link.getTopicsList())).append(partitions(link.getTopicsList()));
        } else if (link.getSynced()) {
            text.append("the link has no mirror topics\n");
        }
        link.getTopicsList().stream()
                .filter(topic ->
                        topic.getPauseReason().isEmpty() && !topic.getMessage().isEmpty())
                .forEach(topic -> text.append(line("note: topic " + topic.getName() + ": " + topic.getMessage())));
        text.append(findings("skipped", link.getSkippedList()));
        text.append(findings("not copied", link.getNotCopiedList()));
        text.append(findings("leftover", link.getLeftoversList()));
        link.getNoticesList()
                .forEach(one -> text.append(finding("notice", one.getReason(), one.getMessage(), one.getNextStep())));
        link.getProblemsList()
                .forEach(one -> text.append(finding("problem", one.getReason(), one.getMessage(), one.getNextStep())));
        return text.toString();
    }

    static String settings(MirrorSettings settings) {
        long throttle = settings.getThrottleBytesPerSecond();
        return "TOPICS " + String.join(",", settings.getTopicsList())
                + (settings.getExcludedTopicsCount() == 0
                        ? ""
                        : "   EXCLUDE " + String.join(",", settings.getExcludedTopicsList()))
                + "   GROUPS " + Table.orDash(String.join(",", settings.getGroupsList()))
                + (throttle == 0 ? "" : "   THROTTLE " + Units.humanBytes(throttle) + "/s")
                + (settings.getAdopt() ? "   ADOPT" : "") + (settings.getCluster() ? "   WHOLE CLUSTER" : "")
                + (settings.getPrune() ? "   PRUNE" : "")
                + new TreeMap<>(settings.getConfigsMap())
                        .entrySet().stream()
                                .map(config -> "   CONFIG " + config)
                                .collect(Collectors.joining());
    }

    private static String topics(List<MirrorTopicDescription> topics) {
        Table table = new Table("TOPIC", "STATE", ">PARTITIONS", ">LAG", ">RATE", ">DONE", ">TIME LEFT", "CHECKPOINT");
        for (MirrorTopicDescription topic : topics) {
            boolean hasProgress = FirstCopy.isCopying(topic) && topic.getLag() >= 0;
            boolean isPromoted = topic.getState() == MirrorTopicState.MIRROR_TOPIC_STATE_PROMOTED;
            String state = Table.word(topic.getState(), "MIRROR_TOPIC_STATE_");
            table.row(
                    Table.printable(topic.getName()),
                    topic.getPauseReason().isEmpty() ? state : state + " (" + topic.getPauseReason() + ")",
                    topic.getPartitionCount(),
                    isPromoted ? "-" : count(topic.getLag()),
                    topic.getBytesPerSecond() < 1 ? "-" : Units.humanBytes(topic.getBytesPerSecond()) + "/s",
                    hasProgress ? FirstCopy.percent(topic.getCopied(), topic.getLag()) : "-",
                    FirstCopy.timeLeft(hasProgress ? topic.getLag() : 0, topic.getRecordsPerSecond())
                            .orElse("-"),
                    isPromoted ? "-" : age(topic.getCheckpointAgeMs()));
        }
        return table.render();
    }

    private static String partitions(List<MirrorTopicDescription> topics) {
        Table table = new Table("PARTITION", ">END OFFSET", ">ON THE SOURCE", "WAITS FOR");
        for (MirrorTopicDescription topic : topics) {
            topic.getPartitionsList()
                    .forEach(one -> table.row(
                            Table.printable(topic.getName()) + ":" + one.getPartition(),
                            Table.orDash(one.getEndOffset()),
                            Table.orDash(one.getSourceEndOffset()),
                            Table.printable(one.getBlocker())));
        }
        return topics.stream().allMatch(topic -> topic.getPartitionsCount() == 0) ? "" : "\n" + table.render();
    }

    /** Lists what a forced promotion may lose. */
    static String preview(PromoteMirrorResponse preview) {
        Table table = new Table("TOPIC", ">LAST KNOWN LAG", "CHECKPOINT");
        preview.getTopicsList()
                .forEach(topic -> table.row(
                        Table.printable(topic.getName()),
                        topic.getLag() < 0 ? "unknown" : count(topic.getLag()),
                        age(topic.getCheckpointAgeMs())));
        String topics = preview.getTopicsCount() == 0 ? "" : table.render() + """
                Records that were not copied are lost, and their offsets are used again.
                Groups continue from the checkpoint, and read the later records again.
                Open transactions are aborted. A transaction after the checkpoint may survive in only some partitions.
                """;
        return topics + findings("warning", preview.getWarningsList());
    }

    static String endOffsets(List<MirrorTopicDescription> topics) {
        Table table = new Table("PARTITION", ">END OFFSET");
        for (MirrorTopicDescription topic : topics) {
            topic.getPartitionsList()
                    .forEach(one -> table.row(
                            Table.printable(topic.getName()) + ":" + one.getPartition(),
                            Table.orDash(one.getEndOffset())));
        }
        return table.render();
    }

    static String findings(String label, List<MirrorFinding> findings) {
        return findings.stream()
                .map(one -> finding(label, one.getReason(), one.getMessage(), one.getNextStep()))
                .collect(Collectors.joining());
    }

    private static String finding(String label, String reason, String message, String nextStep) {
        return line(label + ": " + reason + ": " + message) + (nextStep.isEmpty() ? "" : line("  next: " + nextStep));
    }

    /** Returns a text such as {@code 2 topics (orders, payments)}. */
    static String named(List<String> names, String noun) {
        String first = names.stream().limit(NAMED).map(Table::printable).collect(Collectors.joining(", "));
        return Units.counted(names.size(), noun)
                + (names.isEmpty() ? "" : " (" + first + (names.size() > NAMED ? ", ...)" : ")"));
    }

    static String line(String text) {
        return Table.printable(text) + "\n";
    }

    private static String age(long millis) {
        return millis < 0 ? "none" : Units.span(millis) + " ago";
    }

    private static String count(long number) {
        return number < 0 ? "-" : Units.grouped(number);
    }
}
