// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.group.GroupCoordinator;
import io.varve.metadata.command.MirrorCommand;
import io.varve.metadata.image.LinkSpec;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicMode;
import io.varve.metadata.image.TopicMode.PauseReason;
import io.varve.metadata.topic.TieringConfigs;
import io.varve.mirror.link.MirrorCore;
import io.varve.proto.Uuids;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.OffsetToCommit;
import io.varve.proto.v1.PromoteMirrorRequest;
import io.varve.record.CoordinatorPosition;
import io.varve.record.TransactionMarker;
import io.varve.replication.AppendResult;
import io.varve.replication.Partition;
import io.varve.replication.RejectReason;
import io.varve.simulation.client.ClientAnswer;
import io.varve.simulation.client.ClientRequest;
import io.varve.simulation.client.NodeCalls;
import io.varve.simulation.client.OperatorView;
import io.varve.simulation.client.SimOperator;
import io.varve.simulation.client.TransactionRequest;
import io.varve.simulation.engine.FaultPlanner;
import io.varve.simulation.engine.SimRandom;
import io.varve.simulation.mirror.MirrorChecks;
import io.varve.simulation.mirror.SimSource;
import io.varve.simulation.mirror.SourceClients;
import io.varve.simulation.mirror.SourceCluster;
import io.varve.storage.LogId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/**
 * The operator of a simulated link. A command can be lost, or applied long after it was sent, so the operator keeps comparing the metadata with what
 * it wants. While the faults last, it also pauses the link or a topic, moves one group early, and sends stray markers.
 */
final class LinkOperator {
    private static final long MILLI = 1_000_000L;
    private static final long CALL_NANOS = 8_000 * MILLI;
    static final int GROUP_PARTITIONS = 2;
    private static final int GROUP_BATCH_BYTES = 4_000;

    private final World world;
    private final OperatorView view;
    private final SimOperator operator;
    private final SourceCluster source;
    private final SourceClients clients;
    private final MirrorChecks checks;
    private final SimRandom random;
    private final NodeCalls calls;
    private final SortedMap<String, String> overrides = new TreeMap<>();
    private final Set<String> promoting = new HashSet<>(); // by group, or empty for the topics
    private final Set<String> promotedTopics = new TreeSet<>();
    private final Map<UUID, Integer> repairs = new HashMap<>();
    private String link = "";
    private boolean adopts;
    private boolean isLooking;
    private long resumeAtNanos;
    private int localCommits;
    private String lastRefusal = "none";

    LinkOperator(
            World world,
            OperatorView view,
            SimOperator operator,
            SourceCluster source,
            SourceClients clients,
            MirrorChecks checks) {
        this.world = world;
        this.view = view;
        this.operator = operator;
        this.source = source;
        this.clients = clients;
        this.checks = checks;
        this.random = world.random().stream("link operator");
        this.calls = new NodeCalls(world.newClient());
        if (world.plan().shape().tiering()) {
            drawTieringOverrides();
        }
    }

    /** The link enables tiering only for flushed mirrors. For the others the operator does, who can then also disable it after a loss (O16). */
    private void drawTieringOverrides() {
        if (FaultPlanner.favoursLostUploads(world.plan().seed()) || random.nextInt(3) == 0) {
            overrides.put("durability", "written");
        } else {
            overrides.put(TieringConfigs.ENABLE, "true");
        }
        overrides.put(
                random.nextBoolean() ? TieringConfigs.LOCAL_RETENTION_MS : TieringConfigs.LOCAL_RETENTION_BYTES,
                Long.toString(random.between(1, 1_500)));
        if (random.nextInt(3) == 0) {
            overrides.put("retention.bytes", "2000"); // It must not apply before the promotion (O20).
        }
    }

    private void enableTiering(TopicImage topic) {
        if (!topic.isTiered() && topic.remotePrefix().number() == 0) {
            operator.setConfigs(topic, Map.of(TieringConfigs.ENABLE, "true"));
        }
    }

    /** From now on this link shall exist and run; none if the name is empty. */
    void keep(String name, boolean adopt) {
        link = name;
        adopts = adopt;
        promotedTopics.clear();
        if (!isLooking) {
            isLooking = true;
            look();
        }
    }

    String kept() {
        return link;
    }

    boolean isKept() {
        MetadataImage image = view.committed();
        return image.link(link).filter(known -> !known.paused()).isPresent()
                && image.topic(GroupCoordinator.TOPIC).isPresent()
                && image.mirrorTopics(link).stream()
                        .noneMatch(topic ->
                                isPausedAs(topic, PauseReason.OPERATOR) || promotedTopics.contains(topic.name()));
    }

    String lastRefusal() {
        return lastRefusal;
    }

    private boolean haveFaultsEnded() {
        return world.scheduler().now() >= world.plan().shape().faultsEndNanos();
    }

    private void later(long fromMillis, long toMillis, Runnable action) {
        world.scheduler().after(random.between(fromMillis, toMillis) * MILLI, "the link's operator", action);
    }

    private void look() {
        later(300, 700, this::look);
        MetadataImage image = view.committed();
        MirrorLink known = image.link(link).orElse(null);
        if (image.topic(GroupCoordinator.TOPIC).isEmpty()) {
            operator.createInternalTopic(GroupCoordinator.TOPIC, GROUP_PARTITIONS, 3, GROUP_BATCH_BYTES);
        }
        if (known == null && !link.isEmpty()) {
            var spec = new LinkSpec(List.of(), LinkSpec.Selection.ALL, LinkSpec.Selection.ALL, overrides, 0, adopts);
            operator.mirror(new MirrorCommand.SetLink(link, MirrorCommand.NEW_LINK, SimSource.CLUSTER_ID, spec));
        }
        if (world.plan().shape().tiering()) {
            image.mirrorTopics(link).forEach(this::enableTiering);
        }
        promotedTopics.addAll(checks.promotedTopics(link));
        if (known == null || world.scheduler().now() < resumeAtNanos) {
            return;
        }
        if (image.mirrorTopics(link).stream().anyMatch(topic -> promotedTopics.contains(topic.name()))) {
            if (random.nextInt(6)
                    == 0) { // X14: a quorum recovery has forgotten the promotion, which takes the operator a while to
                // notice.
                promote(link, true);
            }
        } else if (known.paused()) {
            operator.mirror(new MirrorCommand.PauseLink(link, false));
        } else {
            image.mirrorTopics(link).stream()
                    .filter(topic -> topic.mode().pause().isPresent())
                    .forEach(this::repair);
        }
    }

    private static boolean isPausedAs(TopicImage topic, PauseReason reason) {
        return topic.mode().pause().filter(pause -> pause.reason() == reason).isPresent();
    }

    /** X14: the operator resumes the topic, or deletes it for a new copy, and gives up after a few attempts. */
    private void repair(TopicImage topic) {
        if (isPausedAs(topic, PauseReason.OPERATOR)) {
            operator.mirror(new MirrorCommand.ResumeMirrorTopics(link, List.of(topic.id()), false));
        } else if (repairs.merge(topic.id(), 1, Integer::sum) <= 4 && random.nextInt(3) == 0) {
            boolean deletes = random.nextInt(3) == 0 && promoting.isEmpty();
            source.count(deletes ? "paused topics deleted" : "paused topics resumed");
            if (deletes) {
                operator.deleteTopic(topic);
            } else {
                operator.mirror(new MirrorCommand.ResumeMirrorTopics(link, List.of(topic.id()), random.nextBoolean()));
            }
        }
    }

    // ---- promotions

    /** Whether only a forced promotion can succeed, now that the faults have ended. */
    boolean mustForce(String name) {
        MetadataImage image = view.committed();
        boolean isPaused = image.mirrorTopics(name).stream()
                .anyMatch(topic -> topic.mode().pause().isPresent() && !isPausedAs(topic, PauseReason.OPERATOR));
        return haveFaultsEnded() && (isPaused || checks.isAnyGroupAhead(name));
    }

    /** Does nothing while an earlier call is in flight. */
    void promote(String name, boolean force) {
        call(PromoteMirrorRequest.newBuilder().setName(name).setForce(force).build(), () -> {});
    }

    private void call(PromoteMirrorRequest request, Runnable onSuccess) {
        int node = request.getForce()
                ? 1 + random.nextInt(world.plan().shape().nodes())
                : MirrorCore.coordinator(view.committed(), request.getName());
        if (node != 0 && promoting.add(request.getGroup())) {
            calls.call(node, new TransactionRequest.Peer(request), CALL_NANOS, answer -> {
                promoting.remove(request.getGroup());
                if (answer instanceof ClientAnswer.Value value
                        && value.value() instanceof io.varve.proto.v1.Error error) {
                    lastRefusal = error.getMessage();
                    source.count("promotions refused");
                } else if (answer != null) {
                    onSuccess.run();
                }
            });
        }
    }

    // ---- while the faults last

    void disturb() {
        if (random.nextInt(3) == 0) {
            later(0, 10_000, this::pause);
        }
        if (random.nextInt(3) == 0) {
            later(2_000, 9_000, () -> {
                clients.stop(SourceClients.MOVER);
                move(link, random.nextBoolean());
            });
        }
        sendStrayMarkers();
    }

    private void pause() {
        List<TopicImage> mirrors = view.committed().mirrorTopics(link);
        if (mirrors.isEmpty()) {
            return;
        }
        resumeAtNanos = world.scheduler().now() + random.between(500, 10_000) * MILLI;
        if (random.nextBoolean()) {
            source.count("pauses of the link");
            operator.mirror(new MirrorCommand.PauseLink(link, true));
        } else {
            var pause = new TopicMode.Pause(PauseReason.OPERATOR, "an operator paused it");
            operator.mirror(new MirrorCommand.PauseMirrorTopics(
                    link, List.of(random.pick(mirrors).id()), pause));
        }
    }

    /** The group has stopped on the source. It starts in this cluster after its promotion, or without one as soon as its offsets are there (X17). */
    private void move(String name, boolean isPromoted) {
        if (haveFaultsEnded()
                || view.committed().mirrorTopics(name).isEmpty()
                || checks.hasMoved(SourceClients.MOVER)) {
            return;
        }
        Runnable start = () -> {
            source.count(isPromoted ? "groups promoted" : "groups moved without a promotion");
            checks.moved(SourceClients.MOVER);
            commitLocally();
        };
        if (isPromoted) {
            call(
                    PromoteMirrorRequest.newBuilder()
                            .setName(name)
                            .setGroup(SourceClients.MOVER)
                            .build(),
                    start);
        } else if (checks.hasOffsetsOf(SourceClients.MOVER)) {
            start.run();
        }
        later(200, 1_000, () -> move(name, isPromoted));
    }

    private void commitLocally() {
        MetadataImage image = view.committed();
        int node = MirrorCore.coordinator(image, SourceClients.MOVER);
        image.topic(SourceClients.INPUT).filter(topic -> node != 0).ifPresent(topic -> {
            var offset = OffsetToCommit.newBuilder()
                    .setTopic(topic.name())
                    .setTopicId(Uuids.toBytes(topic.id()))
                    .setOffset(checks.endOffset(new LogId(topic.id(), 0)))
                    .setMetadata("local/" + localCommits++);
            var request = CommitOffsetsRequest.newBuilder()
                    .setGroup(SourceClients.MOVER)
                    .addOffsets(offset)
                    .build();
            calls.call(node, new ClientRequest.Commit(request), CALL_NANOS, answer -> {});
        });
        if (!haveFaultsEnded()) {
            later(500, 3_000, this::commitLocally);
        }
    }

    /** X4: a coordinator's marker for a topic that is not writable is acknowledged, and not written. */
    private void sendStrayMarkers() {
        List<TopicImage> topics = view.committed().topics().all().stream()
                .filter(topic -> !topic.mode().isWritable() && SourceClients.TOPICS.contains(topic.name()))
                .toList();
        if (!topics.isEmpty()) {
            TopicImage topic = random.pick(topics);
            PartitionImage p = random.pick(topic.partitions());
            RunningNode node = p.hasLeader() ? world.running(p.leader()) : null;
            Partition leader = node == null ? null : node.partition(new LogId(topic.id(), p.partition()));
            if (node != null && leader != null) {
                var marker = new TransactionMarker(Integer.MAX_VALUE, (short) 0, true, 0);
                leader.appendMarker(
                        marker,
                        new CoordinatorPosition(1, 0),
                        p.leaderEpoch(),
                        node.loop().nowNanos() + CALL_NANOS,
                        result -> {
                            if (result instanceof AppendResult.Appended) {
                                source.count("stray markers acknowledged");
                            } else if (result instanceof AppendResult.Rejected refused
                                    && refused.reason() == RejectReason.POLICY_VIOLATION) {
                                world.checker()
                                        .broken(
                                                "L15",
                                                leader.id(),
                                                "a marker is refused, which its coordinator retries forever: "
                                                        + refused.message());
                            }
                        });
            }
        }
        if (!haveFaultsEnded()) {
            later(0, 5_000, this::sendStrayMarkers);
        }
    }
}
