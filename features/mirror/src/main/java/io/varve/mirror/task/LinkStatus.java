// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.task;

import io.varve.broker.checkpoint.NamedPartition;
import io.varve.broker.error.BrokerException;
import io.varve.metadata.image.MirrorLink;
import io.varve.mirror.api.Findings;
import io.varve.mirror.link.LinkDescriptions;
import io.varve.proto.internal.v1.MirrorPartitionProgress;
import io.varve.proto.internal.v1.ReadMirrorProgressResponse;
import io.varve.proto.v1.MirrorDescription;
import io.varve.proto.v1.MirrorPartitionDescription;
import io.varve.proto.v1.MirrorTopicDescription;
import io.varve.proto.v1.MirrorTopicState;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Combines what a link's task knows with the figures of the partitions' leaders. <i>Thread-safe.</i>
 *
 * @param keepsLastLag whether a topic that is not being copied has its last known lag, instead of an unknown one
 */
record LinkStatus(TaskCalls calls, boolean keepsLastLag) {
    static final String NODE_UNAVAILABLE = "NODE_UNAVAILABLE";
    static final String FIND_CAUSE = "find the cause with varve cluster health";

    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final long UNKNOWN = -1;

    /** @param hasTask whether the node that runs the task has answered */
    record Described(MirrorDescription link, boolean hasTask) {}

    /** The future never fails. */
    CompletableFuture<Described> describe(MirrorLink link, boolean withPartitions) {
        TaskContext node = calls.node;
        var ofTask = calls.describe(link.name()).handle((response, failure) -> {
            if (failure == null) {
                var description = response.getDescription().toBuilder();
                description.setSynced(description.getSynced() && response.getVersion() >= link.version());
                return new Described(description.build(), true);
            }
            var error = BrokerException.errorOf(failure);
            var stored = LinkDescriptions.stored(
                            node.image(), link, node.clock().currentTimeMillis())
                    .addErrors(Findings.of(NODE_UNAVAILABLE, "", error.getMessage(), error.getHint()));
            return new Described(stored.build(), false);
        });
        return ofTask.thenCombineAsync(
                node.progress(link.name(), TIMEOUT),
                (task, nodes) -> new Described(withProgress(task.link(), nodes, withPartitions), task.hasTask()),
                node.calls());
    }

    private MirrorDescription withProgress(
            MirrorDescription link, Map<Integer, ReadMirrorProgressResponse> nodes, boolean withPartitions) {
        MirrorDescription.Builder all = link.toBuilder();
        Map<NamedPartition, MirrorPartitionProgress> reports = TaskContext.byPartition(nodes);
        for (MirrorTopicDescription.Builder topic : all.getTopicsBuilderList()) {
            if (topic.getState() != MirrorTopicState.MIRROR_TOPIC_STATE_PROMOTED) {
                addProgress(topic, reports, withPartitions);
                if (!keepsLastLag
                        && !(link.getPauseReason().isEmpty()
                                && topic.getPauseReason().isEmpty())) {
                    topic.setLag(UNKNOWN);
                }
            }
        }
        Set<String> sentences = new HashSet<>();
        nodes.forEach((id, report) -> {
            if (!report.getSourceErrorReason().isEmpty() && sentences.add(report.getSourceError())) {
                String message = "node " + id + " cannot copy from the source: " + report.getSourceError();
                all.addErrors(Findings.of(report.getSourceErrorReason(), "node=" + id, message, ""));
            }
        });
        for (int leader : calls.node.leaders(link.getName())) {
            if (!nodes.containsKey(leader)) {
                String message = "node " + leader + " did not report the partitions that it copies";
                all.addErrors(Findings.of(NODE_UNAVAILABLE, "node=" + leader, message, FIND_CAUSE));
            }
        }
        return all.build();
    }

    private void addProgress(
            MirrorTopicDescription.Builder topic,
            Map<NamedPartition, MirrorPartitionProgress> reports,
            boolean withPartitions) {
        var missing = MirrorPartitionProgress.newBuilder()
                .setEndOffset(UNKNOWN)
                .setSourceStartOffset(UNKNOWN)
                .setSourceEndOffset(UNKNOWN)
                .setBlocker("no leader has reported this partition")
                .build();
        topic.setLag(0);
        for (int i = 0; i < topic.getPartitionCount(); i++) {
            MirrorPartitionProgress one = reports.getOrDefault(new NamedPartition(topic.getName(), i), missing);
            // The offsets below the source's log start need no copying, so they are neither lag nor progress.
            long start = Math.max(0, one.getSourceStartOffset());
            long reached = Math.max(start, one.getEndOffset());
            boolean isKnown = topic.getLag() != UNKNOWN
                    && (keepsLastLag || one.getBlocker().isEmpty())
                    && one.getEndOffset() != UNKNOWN
                    && one.getSourceEndOffset() != UNKNOWN;
            topic.setLag(isKnown ? topic.getLag() + Math.max(0, one.getSourceEndOffset() - reached) : UNKNOWN)
                    .setCopied(topic.getCopied() + reached - start)
                    .setRecordsPerSecond(topic.getRecordsPerSecond() + one.getOffsetsPerSecond())
                    .setBytesPerSecond(topic.getBytesPerSecond() + one.getBytesPerSecond())
                    .setSkippedOffsets(topic.getSkippedOffsets() + one.getSkippedOffsets());
            if (topic.getMessage().isEmpty()) {
                topic.setMessage(one.getNote());
            }
            if (withPartitions) {
                topic.addPartitions(MirrorPartitionDescription.newBuilder()
                        .setPartition(i)
                        .setEndOffset(one.getEndOffset())
                        .setSourceEndOffset(one.getSourceEndOffset())
                        .setBlocker(one.getBlocker()));
            }
        }
    }
}
