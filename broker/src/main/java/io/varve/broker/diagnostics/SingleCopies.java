// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import com.google.common.collect.Lists;
import io.varve.broker.error.Futures;
import io.varve.broker.inspection.LeaderQueries;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.LeaderView;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Finds the topics whose records an unclean election (O5), or a restore beyond their local retention (O29), has left only in the remote store.
 * <i>Thread-safe.</i>
 */
final class SingleCopies {
    static final String REASON = "ONE_COPY";

    private static final int NAMED_MAX = 100;
    private static final int IN_FLIGHT_PER_LEADER = 64;
    private static final String NEXT_STEP = "protect the store with versioning and a replica of its bucket";

    private record Query(TopicImage topic, PartitionImage partition) {}

    private final LeaderQueries leaders;
    private final Map<String, Long> offsetsByTopic = new ConcurrentSkipListMap<>();

    private SingleCopies(LeaderQueries leaders) {
        this.leaders = leaders;
    }

    /** Returns a notice for each such topic. It never fails, and omits what a leader does not answer. */
    static CompletableFuture<List<ClusterProblem>> find(MetadataImage image, LeaderQueries leaders) {
        Map<Integer, List<Query>> byLeader = new TreeMap<>();
        for (TopicImage topic : image.topics().all()) {
            for (PartitionImage partition : topic.partitions()) {
                // A restore imitates an unclean election.
                if (topic.isTiered() && partition.lastUncleanEpoch() > 0 && partition.hasLeader()) {
                    byLeader.computeIfAbsent(partition.leader(), leader -> new ArrayList<>())
                            .add(new Query(topic, partition));
                }
            }
        }
        var search = new SingleCopies(leaders);
        return Futures.all(byLeader.values().stream().map(search::askLeader).toList())
                .thenApply(asked -> search.notices());
    }

    /** It stops when the leader answers nothing, so that a silent one costs only one timeout. */
    private CompletableFuture<Boolean> askLeader(List<Query> queries) {
        CompletableFuture<Boolean> answers = CompletableFuture.completedFuture(true);
        for (List<Query> some : Lists.partition(queries, IN_FLIGHT_PER_LEADER)) {
            answers = answers.thenCompose(hasAnswered -> hasAnswered
                    ? Futures.all(some.stream().map(this::ask).toList()).thenApply(each -> each.contains(true))
                    : CompletableFuture.completedFuture(false));
        }
        return answers;
    }

    private CompletableFuture<Boolean> ask(Query query) {
        return leaders.partition(query.topic.id(), query.partition).thenApply(answer -> {
            LeaderView view = answer.getView();
            long offsets = view.getTiers().getLocalStartOffset() - view.getLogStartOffset();
            if (offsets > 0 && view.getTiers().getRemoteEndOffset() > 0) {
                offsetsByTopic.merge(query.topic.name(), offsets, Long::sum);
            }
            return answer.hasView();
        });
    }

    private List<ClusterProblem> notices() {
        List<ClusterProblem> notices = new ArrayList<>();
        offsetsByTopic.entrySet().stream()
                .limit(NAMED_MAX)
                .forEach(topic -> notices.add(notice(
                        "topic=" + topic.getKey(),
                        "the remote store has the only copy of " + topic.getValue()
                                + (topic.getValue() == 1 ? " offset" : " offsets") + " of topic " + topic.getKey())));
        if (offsetsByTopic.size() > NAMED_MAX) {
            notices.add(notice("", "the same applies to " + (offsetsByTopic.size() - NAMED_MAX) + " more"));
        }
        return notices;
    }

    private static ClusterProblem notice(String subject, String message) {
        return ProtectionCheck.finding(REASON, subject, message, NEXT_STEP);
    }
}
