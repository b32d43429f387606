// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.task;

import io.varve.broker.Broker;
import io.varve.broker.checkpoint.NamedPartition;
import io.varve.broker.peer.LeaderRouter;
import io.varve.broker.peer.LeaderRouter.Route;
import io.varve.group.GroupSettings;
import io.varve.metadata.Controller;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.internal.v1.MirrorPartitionProgress;
import io.varve.proto.internal.v1.ReadMirrorProgressResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.stream.Collectors;

/** What the tasks and the operations of all links use of their node. <i>Thread-safe.</i> */
public record TaskContext(Broker broker, Controller controller, Progress progress) {
    /** Asks every node how far it has copied the partitions that it leads. */
    @FunctionalInterface
    public interface Progress {
        /** Returns the answers by node id, without those of the nodes that did not answer in time. The future never fails. */
        CompletableFuture<Map<Integer, ReadMirrorProgressResponse>> gather(String link, Duration timeout);
    }

    MetadataImage image() {
        return broker.image().get();
    }

    LeaderRouter router() {
        return broker.data().router();
    }

    Executor calls() {
        return broker.data().resources().calls();
    }

    /** Returns the route to the node that runs a link's task (X15). */
    Route toTask(String link) {
        return router().toCoordinator(GroupSettings.TOPIC, link);
    }

    /** Returns each partition's report from its newest leader. */
    static Map<NamedPartition, MirrorPartitionProgress> byPartition(Map<Integer, ReadMirrorProgressResponse> nodes) {
        return nodes.values().stream()
                .flatMap(node -> node.getPartitionsList().stream())
                .collect(Collectors.toMap(
                        one -> new NamedPartition(one.getTopic(), one.getPartition()),
                        Function.identity(),
                        (one, other) -> one.getLeaderEpoch() >= other.getLeaderEpoch() ? one : other));
    }

    static List<NamedPartition> partitions(TopicImage topic) {
        return topic.partitions().stream()
                .map(one -> new NamedPartition(topic.name(), one.partition()))
                .toList();
    }
}
