// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.broker.admin.ClusterSnapshot;
import io.varve.broker.data.ExpiredArrivals.Arrival;
import io.varve.proto.v1.ClusterProblem;
import java.util.List;
import java.util.function.Predicate;

/** Names the topics and clients whose records have expired on arrival (D3). The fault is a client's, so these are notices. */
public final class ExpiryNotices {
    static final String REASON = "EXPIRED_ON_ARRIVAL";
    private static final String SUBJECT = "topic=";

    private ExpiryNotices() {}

    /** Returns the notices for a node's report. */
    public static List<ClusterProblem> ofNode(int nodeId, List<Arrival> arrivals) {
        return arrivals.stream()
                .map(arrival -> HealthCheck.problem(
                        REASON,
                        SUBJECT + arrival.topic(),
                        "node " + nodeId + ": " + arrival.sentence(),
                        -1,
                        0,
                        nextStep(arrival)))
                .toList();
    }

    private static String nextStep(Arrival arrival) {
        return (arrival.looksLikeSeconds()
                        ? "make the client send milliseconds"
                        : "correct the client's timestamps, or raise retention.ms")
                + "; or store the time of arrival with `varve topic alter " + arrival.topic()
                + " --set message.timestamp.type=LogAppendTime`";
    }

    /** Returns the nodes' notices about these topics. */
    static List<ClusterProblem> of(ClusterSnapshot cluster, Predicate<String> topics) {
        return NodeProblems.reported(cluster)
                .filter(notice -> notice.getReason().equals(REASON)
                        && topics.test(notice.getSubject().substring(SUBJECT.length())))
                .toList();
    }
}
