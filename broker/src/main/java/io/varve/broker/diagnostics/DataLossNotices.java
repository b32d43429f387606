// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.metadata.image.DataLoss;
import io.varve.metadata.image.LossEstimate;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.HealthReason;
import io.varve.proto.v1.ClusterProblem;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.OptionalInt;
import java.util.stream.Stream;

/** Reports the unclean elections and abandoned ranges that no operator has acknowledged. */
final class DataLossNotices {

    /** Further partitions share one notice. */
    private static final int MAX_LISTED = 5;

    private DataLossNotices() {}

    private record Entry(TopicImage topic, DataLoss notice, boolean lostAllReplicas) {
        long knownLostRecords() {
            return notice.loss().knownLostRecords();
        }

        /** Whether nothing shows that the partition has ever had a record. */
        boolean seemsEmpty() {
            return !lostAllReplicas && knownLostRecords() == 0 && notice.loss().logEndOffset() == 0;
        }
    }

    private static final Comparator<Entry> WORST_FIRST = Comparator.comparing(Entry::lostAllReplicas)
            .thenComparingLong(Entry::knownLostRecords)
            .reversed()
            .thenComparing(Entry::seemsEmpty)
            .thenComparing(entry -> entry.topic().name());

    /** Returns the notices of the cluster, the worst first. */
    static List<ClusterProblem> of(MetadataImage image, long nowMillis) {
        Stream<Entry> all = image.topics().all().stream().flatMap(topic -> entries(image, topic));
        return problems(all, MAX_LISTED, nowMillis);
    }

    /** Returns the notices of one partition, or of all partitions of the topic if that is empty. */
    static List<ClusterProblem> of(
            MetadataImage image, TopicImage topic, OptionalInt partition, int maxListed, long nowMillis) {
        Stream<Entry> chosen = entries(image, topic)
                .filter(entry -> partition.isEmpty() || entry.notice().partition() == partition.getAsInt());
        return problems(chosen, maxListed, nowMillis);
    }

    private static Stream<Entry> entries(MetadataImage image, TopicImage topic) {
        return topic.dataLoss().values().stream()
                .map(notice -> new Entry(topic, notice, notice.lostAllReplicas(image, topic)));
    }

    private static List<ClusterProblem> problems(Stream<Entry> entries, int maxListed, long nowMillis) {
        List<Entry> all = entries.sorted(WORST_FIRST).toList();
        int listed = all.size() <= maxListed + 1 ? all.size() : maxListed;
        List<ClusterProblem> notices = new ArrayList<>();
        all.subList(0, listed).forEach(entry -> notices.add(problem(entry, nowMillis)));
        if (listed < all.size()) {
            notices.add(summary(all.subList(listed, all.size()), nowMillis));
        }
        return notices;
    }

    private static ClusterProblem problem(Entry entry, long nowMillis) {
        TopicImage topic = entry.topic();
        DataLoss notice = entry.notice();
        String name = topic.name() + ":" + notice.partition();
        LossEstimate loss = notice.loss();
        boolean once = notice.elections() == 1;
        String message = "%s had %s node %d at offset %d: %s"
                .formatted(
                        name,
                        once
                                ? "an unclean election and continued on"
                                : notice.elections() + " unclean elections and last continued on",
                        notice.leader(),
                        loss.logEndOffset(),
                        entry.lostAllReplicas()
                                ? "the disks of all its replicas were replaced, so every record that it had is lost"
                                : "acknowledged records from offset " + loss.firstOffsetAtRisk() + " on may be lost");
        String offsets = once
                ? " (offsets %d to %d)"
                        .formatted(loss.logEndOffset(), loss.logEndOffset() + loss.knownLostRecords() - 1)
                : "";
        if (loss.knownLostRecords() > 0) {
            message += certain(loss.knownLostRecords()) + offsets;
        }
        if (notice.abandonedOffsets() > 0) { // H13
            String abandoned = String.format(
                    Locale.ROOT,
                    "%s lost %,d %s without an intact copy, which an operator abandoned",
                    name,
                    notice.abandonedOffsets(),
                    notice.abandonedOffsets() == 1 ? "offset" : "offsets");
            message = notice.elections() == 0
                    ? abandoned + "; the first is " + loss.firstOffsetAtRisk()
                    : message + "; " + abandoned;
        }
        return HealthReason.DATA_LOSS.finding(
                "topic=" + topic.name(),
                message,
                age(notice.timeMillis(), nowMillis),
                1,
                "check the topic's producers and consumer groups, then run `varve cluster acknowledge " + name + "`");
    }

    private static ClusterProblem summary(List<Entry> rest, long nowMillis) {
        long lost = rest.stream().mapToLong(Entry::knownLostRecords).sum();
        long emptied = rest.stream().filter(Entry::lostAllReplicas).count();
        boolean anyAbandoned = rest.stream().anyMatch(entry -> entry.notice().abandonedOffsets() > 0);
        long latest = rest.stream()
                .mapToLong(entry -> entry.notice().timeMillis())
                .max()
                .orElse(0);
        return HealthReason.DATA_LOSS.finding(
                "",
                rest.size() + " more partitions had unclean elections" + (anyAbandoned ? " or abandoned offsets" : "")
                        + ": acknowledged records may be lost"
                        + (lost == 0 ? "" : certain(lost))
                        + (emptied == 0 ? "" : "; " + emptied + " of them lost the disks of all replicas"),
                age(latest, nowMillis),
                rest.size(),
                "`varve cluster acknowledge` lists the partitions, and `varve cluster acknowledge --all` clears the notices");
    }

    private static String certain(long records) {
        return String.format(Locale.ROOT, ", and at least %,d %s lost", records, records == 1 ? "is" : "are");
    }

    /** The time is another node's, whose clock may be ahead. */
    private static long age(long timeMillis, long nowMillis) {
        return timeMillis == 0 ? -1 : Math.max(0, nowMillis - timeMillis);
    }
}
