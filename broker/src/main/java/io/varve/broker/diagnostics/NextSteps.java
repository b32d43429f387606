// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.broker.admin.ClusterSnapshot;
import io.varve.broker.admin.WaitReasons;
import io.varve.broker.inspection.NodeSurvey;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.HealthReason;
import io.varve.proto.internal.v1.LinkFailure;
import java.util.List;

/**
 * Chooses the next step for a node or a partition, in the same words for the health check and for explanations. A step never promises
 * that a problem ends without an operator, unless there is evidence of progress.
 */
final class NextSteps {

    static final String AWAIT_START = "if the startup does not finish, check the node's log";

    private NextSteps() {}

    /** For a node that does not answer a probe. The kind of failure tells a dead process from a network fault. */
    static String forSilentNode(int node, String probeError) {
        return switch (probeError) {
            case NodeSurvey.REFUSED -> "start node " + node;
            case NodeSurvey.UNKNOWN_HOST ->
                "start node " + node + " if it is not running; otherwise make its host name resolve";
            default ->
                "node " + node + " may be running, but frozen, overloaded or cut off: check its machine, resume it,"
                        + " or restore its network (firewall, MTU)";
        };
    }

    /** For any other problem that a node with stale metadata sees. The quorum may be working without that node. */
    static String whileStale(ClusterSnapshot cluster) {
        return cluster.reachesNoPeer() || HealthReason.METADATA_STALE.matches(cluster.staleMetadata())
                ? "ask another node (--bootstrap)"
                : "restore the metadata quorum first";
    }

    static String forLink(int from, int to, LinkFailure link) {
        return link.getError().contains(NodeSurvey.UNKNOWN_HOST)
                ? "make the host name of node %d resolve on node %d".formatted(to, from)
                : "restore the connection from node %d to the peer port of node %d".formatted(from, to);
    }

    /** Whether the controller will never elect a leader, because {@code unclean.recovery} leaves that to an operator (P31). */
    static boolean awaitsOperator(TopicImage topic, PartitionImage p) {
        return !p.hasLeader()
                && p.isr().isEmpty()
                && p.elr().isEmpty()
                && TopicConfigCatalog.MANUAL.equals(
                        TopicConfigCatalog.value(topic, TopicConfigCatalog.UNCLEAN_RECOVERY));
    }

    /** For a partition that has no leader in current metadata. */
    static String forOfflinePartition(ClusterSnapshot cluster, TopicImage topic, PartitionImage p) {
        String recover = "`varve partition recover " + topic.name() + ":" + p.partition() + "`";
        List<Integer> down = p.replicas().stream().filter(cluster::isDown).toList();
        if (awaitsOperator(topic, p)) {
            return "with unclean.recovery=manual an operator chooses the leader: " + recover
                    + " shows each replica and what would be lost"
                    + (down.isEmpty() ? "" : "; start " + WaitReasons.named(down) + " first if you can");
        }
        List<Integer> complete = p.isr().isEmpty() ? p.elr() : p.isr();
        List<Integer> awaited = complete.isEmpty()
                ? down
                : complete.stream().filter(down::contains).toList();
        return awaited.isEmpty()
                ? "if the controller elects no leader within a minute, " + recover + " shows each replica"
                : start(awaited) + "; if that is impossible, " + recover + " shows what would be lost";
    }

    static String start(List<Integer> nodes) {
        return "start " + WaitReasons.named(nodes) + ", or find the cause with `varve why " + nodes.get(0) + "`";
    }
}
