// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.link;

import io.varve.broker.checkpoint.NamedPartition;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.mqtt.MqttSetup;
import io.varve.metadata.command.MirrorCommand;
import io.varve.metadata.command.MirrorCommand.TopicToPromote;
import io.varve.metadata.image.LinkSpec;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicMode.PauseReason;
import io.varve.mirror.api.Findings;
import io.varve.mirror.api.Provenance;
import io.varve.mirror.api.Source;
import io.varve.proto.v1.MirrorDescription;
import io.varve.proto.v1.MirrorFinding;
import io.varve.proto.v1.MirrorPartitionDescription;
import io.varve.proto.v1.MirrorStateCopy;
import io.varve.proto.v1.MirrorTopicDescription;
import io.varve.proto.v1.MirrorTopicState;
import io.varve.proto.v1.PromoteMirrorRequest;
import io.varve.proto.v1.PromoteMirrorResponse;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/** What planned and forced promotions share, and the forced promotion itself (X22). <i>Confined to the loop.</i> */
record Promotions(TaskState state, PromoteMirrorRequest request) {
    private static final Set<PauseReason> OTHER_LOG =
            Set.of(PauseReason.SOURCE_RECREATED, PauseReason.SOURCE_DELETED, PauseReason.DIVERGED);

    private Task task() {
        return state.task;
    }

    boolean isOfGroup() {
        return !request.getGroup().isEmpty();
    }

    private List<String> patterns() {
        return request.getTopicsList().isEmpty() ? List.of("*") : request.getTopicsList();
    }

    /** Returns the selected mirror topics and promoted topics, so that a promotion can be repeated. */
    SortedSet<String> selected() {
        Set<String> names = new TreeSet<>(task().mirrors().keySet());
        names.addAll(task().link().promotedTopics().keySet());
        return LinkDescriptions.select(
                names,
                patterns(),
                "no topic of link " + task().name(),
                "list its topics with varve mirror status " + task().name());
    }

    /** Returns the selected topics that are still mirrors. */
    SortedMap<String, TopicImage> mirrors() {
        SortedMap<String, TopicImage> mirrors = task().mirrors();
        mirrors.keySet().retainAll(selected());
        return mirrors;
    }

    /** Returns whether an earlier promotion has left nothing to do. */
    boolean isDone() {
        MirrorLink link = task().link();
        if (isOfGroup()) {
            return link.promotedGroups().contains(request.getGroup());
        }
        return patterns().stream()
                        .allMatch(pattern -> link.promotedTopics().keySet().stream()
                                .anyMatch(name -> LinkSpec.Selection.matches(pattern, name)))
                && mirrors().isEmpty();
    }

    /**
     * Describes the selected topics as they are now.
     *
     * @param ends where the copied records end; a promoted topic that is missing here has its stored end offsets
     */
    PromoteMirrorResponse.Builder response(Map<NamedPartition, Long> ends) {
        var response = PromoteMirrorResponse.newBuilder();
        if (isOfGroup()) {
            return response.addGroups(request.getGroup());
        }
        MirrorLink link = task().link();
        Set<String> selected = selected();
        for (MirrorTopicDescription topic : state.describe(link).getTopicsList()) {
            if (selected.contains(topic.getName())) {
                MirrorLink.Promotion promotion = link.promotedTopics().get(topic.getName());
                List<Long> stored = promotion == null ? List.of() : promotion.endOffsets();
                var described = topic.toBuilder();
                for (int i = 0; i < topic.getPartitionCount(); i++) {
                    long end = ends.getOrDefault(
                            new NamedPartition(topic.getName(), i),
                            i < stored.size() ? stored.get(i) : TaskPort.UNKNOWN);
                    described.addPartitions(MirrorPartitionDescription.newBuilder()
                            .setPartition(i)
                            .setEndOffset(end)
                            .setSourceEndOffset(request.getForce() ? TaskPort.UNKNOWN : end));
                }
                response.addTopics(described);
            }
        }
        return response;
    }

    /** X22: it needs neither the source nor this node's being the coordinator. */
    CompletableFuture<PromoteMirrorResponse> force(Run run) {
        SortedMap<String, TopicImage> topics = isOfGroup() ? new TreeMap<>() : mirrors();
        List<NamedPartition> partitions = LinkDescriptions.partitions(topics.values());
        // Read before the entry, the ends cannot include records of local producers, so an application that is lowered
        // to them skips nothing.
        return run.await(task().port().offsets(partitions, Source.OffsetKind.HIGH_WATERMARK))
                .thenCompose(found -> {
                    // The link may have been deleted meanwhile.
                    LinkDescriptions.require(task().port().image(), task().name());
                    SortedMap<NamedPartition, Long> ends = Task.byPartition(partitions, found);
                    PromoteMirrorResponse.Builder response = response(ends);
                    if (!isOfGroup()) {
                        addLosses(response, topics.values());
                    }
                    if (request.getPreview()) {
                        return CompletableFuture.completedFuture(response.build());
                    }
                    List<TopicToPromote> promoted = topics.values().stream()
                            .map(topic -> {
                                List<Long> offsets = endsOf(topic, ends);
                                return new TopicToPromote(
                                        topic.id(),
                                        List.of(),
                                        offsets.contains(TaskPort.UNKNOWN) ? List.of() : offsets);
                            })
                            .toList();
                    return submit(run, MirrorCommand.ANY_VERSION, promoted).thenApply(done -> {
                        response.getTopicsBuilderList()
                                .forEach(topic -> topic.setState(MirrorTopicState.MIRROR_TOPIC_STATE_PROMOTED));
                        return response.build();
                    });
                });
    }

    private void addLosses(PromoteMirrorResponse.Builder response, Collection<TopicImage> topics) {
        MirrorLink link = task().link();
        List<MirrorFinding> warnings = new ArrayList<>();
        if (state.checkpoints.takenMillis.isEmpty() && !topics.isEmpty()) {
            warnings.add(Findings.of(
                    "GROUPS_UNKNOWN",
                    "",
                    "the link has completed no checkpoint since its task last started, so it cannot list the groups, and checkpoints may be newer than shown",
                    "list the offsets in this cluster with varve group list"));
        }
        for (TopicImage topic : topics) {
            if (state.times.checkpointMillis(topic) == 0) {
                warnings.add(Findings.of(
                        "NO_CHECKPOINT",
                        "topic=" + topic.name(),
                        "topic " + topic.name()
                                + " has no complete checkpoint, so groups without offsets in it start where auto.offset.reset says",
                        ""));
            }
        }
        warnings.addAll(state.skippedGroups(link));
        warnings.addAll(notCopied());
        warnings.addAll(stateWarnings());
        for (TopicImage topic : topics) {
            if (topic.mode()
                    .pause()
                    .map(pause -> OTHER_LOG.contains(pause.reason()))
                    .orElseGet(() -> state.synced != null && state.synced.suspects.contains(topic.id()))) {
                warnings.add(Findings.of(
                        "LAG_UNKNOWN",
                        "topic=" + topic.name(),
                        "topic " + topic.name()
                                + " is no longer a copy of the source's topic of that name, so any number of records may be missing",
                        ""));
            }
        }
        state.checkpoints.known.keySet().stream()
                .filter(group -> link.copiesGroup(group) && !state.checkpoints.skipped.containsKey(group))
                .forEach(response::addGroups);
        response.addAllWarnings(Findings.bounded(warnings));
    }

    /** Returns what the applications will miss besides the records and offsets of the selected topics. */
    List<MirrorFinding> stateWarnings() {
        MirrorDescription link = state.describe(task().link());
        List<MirrorFinding> warnings = new ArrayList<>();
        if (request.getForce() || link.getSettings().getCluster()) {
            warnings.addAll(link.getNotCopiedList());
        }
        link.getLeftoversList().stream()
                .filter(one -> one.getReason().equals(Provenance.REMOVED))
                .forEach(warnings::add);
        if (link.hasState() && request.getForce()) {
            MirrorStateCopy copy = link.getState();
            warnings.add(Findings.of(
                    "STATE_AGE",
                    "",
                    "users, ACLs and the other cluster state were "
                            + (copy.getAgeMs() < 0
                                    ? "never copied completely"
                                    : "last copied completely " + copy.getAgeMs() / 1_000 + " s ago")
                            + (copy.getBlocker().isEmpty() ? "" : "; " + copy.getBlocker()),
                    ""));
        }
        if (link.hasState() && mirrors().size() < task().mirrors().size()) {
            warnings.add(Findings.of(
                    "STATE_ENDED",
                    "",
                    "this promotion ends the copy of the cluster state, although other topics remain mirrors",
                    ""));
        }
        if (!link.hasState()
                && selected().contains(MqttSetup.DEFAULT_TOPIC)
                && task().port().image().mqttRoutes().list().isEmpty()) {
            warnings.add(Findings.of("ROUTE_NOT_COPIED", "", MqttSetup.ROUTE_NOT_COPIED, ""));
        }
        return warnings;
    }

    /** Returns the findings about the requested topics that the link does not copy completely. */
    List<MirrorFinding> notCopied() {
        TopicSync sync = state.synced;
        var requested = new LinkSpec.Selection(patterns(), List.of());
        return sync == null
                ? List.of()
                : sync.skipped.stream()
                        .filter(finding ->
                                requested.contains(finding.getSubject().substring("topic=".length())))
                        .toList();
    }

    static List<Long> endsOf(TopicImage topic, Map<NamedPartition, Long> ends) {
        return LinkDescriptions.partitions(List.of(topic)).stream()
                .map(one -> ends.getOrDefault(one, TaskPort.UNKNOWN))
                .toList();
    }

    /** Writes the one entry. The future fails with a {@link BrokerException}. */
    CompletableFuture<Void> submit(Run run, long version, List<TopicToPromote> topics) {
        List<String> groups = isOfGroup() ? List.of(request.getGroup()) : List.of();
        var command = new MirrorCommand.Promote(task().name(), version, topics, groups, run.loop.nowMillis());
        return Futures.withBrokerErrors(run.await(task().port().submit(command)))
                .thenAccept(result -> LinkDescriptions.unlessRefused(result.rejection()))
                .thenCompose(done -> state.writes.drain(run));
    }
}
