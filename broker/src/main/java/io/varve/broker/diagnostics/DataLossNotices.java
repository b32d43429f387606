// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.metadata.image.DataLoss;
import io.varve.metadata.image.LossEstimate;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.ClusterProblem;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/** Reports the unclean elections that no operator has acknowledged. */
final class DataLossNotices {
    private static final String REASON = "DATA_LOSS";

    /** Further partitions share one notice. */
    private static final int MAX_LISTED = 5;

    private DataLossNotices() {}

    private record Entry(TopicImage topic, DataLoss notice) {
        long knownLostRecords() {
            return notice.loss().knownLostRecords();
        }
    }

    /** The largest known losses come first. */
    static List<ClusterProblem> of(MetadataImage image, long nowMillis) {
        List<Entry> all = image.topics().all().stream()
                .flatMap(topic -> topic.dataLoss().values().stream().map(notice -> new Entry(topic, notice)))
                .sorted(Comparator.comparingLong(Entry::knownLostRecords)
                        .reversed()
                        .thenComparing(entry -> entry.topic().name()))
                .toList();
        int listed = all.size() <= MAX_LISTED + 1 ? all.size() : MAX_LISTED;
        List<ClusterProblem> notices = new ArrayList<>();
        all.subList(0, listed).forEach(entry -> notices.add(of(entry.topic(), entry.notice(), nowMillis)));
        if (listed < all.size()) {
            notices.add(summary(all.subList(listed, all.size()), nowMillis));
        }
        return notices;
    }

    static ClusterProblem of(TopicImage topic, DataLoss notice, long nowMillis) {
        String name = topic.name() + "/" + notice.partition();
        LossEstimate loss = notice.loss();
        boolean once = notice.elections() == 1;
        String message = "%s had %s node %d at offset %d: acknowledged records from offset %d on may be lost"
                .formatted(
                        name,
                        once
                                ? "an unclean election and continued on"
                                : notice.elections() + " unclean elections and last continued on",
                        notice.leader(),
                        loss.logEndOffset(),
                        loss.firstOffsetAtRisk());
        String offsets = once
                ? " (offsets %d to %d)"
                        .formatted(loss.logEndOffset(), loss.logEndOffset() + loss.knownLostRecords() - 1)
                : "";
        return HealthCheck.problem(
                REASON,
                "topic=" + topic.name(),
                loss.knownLostRecords() == 0 ? message : message + certain(loss.knownLostRecords()) + offsets,
                age(notice.timeMillis(), nowMillis),
                1,
                "check the topic's producers and consumer groups, then run `varve cluster acknowledge " + name + "`");
    }

    private static ClusterProblem summary(List<Entry> rest, long nowMillis) {
        long lost = rest.stream().mapToLong(Entry::knownLostRecords).sum();
        long latest = rest.stream()
                .mapToLong(entry -> entry.notice().timeMillis())
                .max()
                .orElse(0);
        return HealthCheck.problem(
                REASON,
                "",
                rest.size() + " more partitions had unclean elections: acknowledged records may be lost"
                        + (lost == 0 ? "" : certain(lost)),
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
