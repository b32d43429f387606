// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.task;

import static io.varve.mirror.link.LinkDescriptions.unlessRefused;

import com.google.common.collect.Maps;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.mqtt.MqttSetup;
import io.varve.broker.security.Caller;
import io.varve.metadata.command.MirrorCommand;
import io.varve.metadata.controller.TopicRequests;
import io.varve.metadata.image.LinkSpec;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicMode.Pause;
import io.varve.metadata.image.TopicMode.PauseReason;
import io.varve.metadata.machine.LinkCommands;
import io.varve.mirror.link.LinkDescriptions;
import io.varve.proto.v1.AlterMirrorRequest;
import io.varve.proto.v1.AlterMirrorResponse;
import io.varve.proto.v1.CheckMirrorRequest;
import io.varve.proto.v1.CheckMirrorResponse;
import io.varve.proto.v1.CopyMirrorAclsRequest;
import io.varve.proto.v1.CopyMirrorAclsResponse;
import io.varve.proto.v1.CreateMirrorRequest;
import io.varve.proto.v1.CreateMirrorResponse;
import io.varve.proto.v1.DeleteMirrorRequest;
import io.varve.proto.v1.DeleteMirrorResponse;
import io.varve.proto.v1.DemoteTopicsRequest;
import io.varve.proto.v1.DemoteTopicsResponse;
import io.varve.proto.v1.DescribeMirrorsRequest;
import io.varve.proto.v1.DescribeMirrorsResponse;
import io.varve.proto.v1.MirrorSettings;
import io.varve.proto.v1.PauseMirrorRequest;
import io.varve.proto.v1.PauseMirrorResponse;
import io.varve.proto.v1.PromoteMirrorRequest;
import io.varve.proto.v1.PromoteMirrorResponse;
import io.varve.proto.v1.ResumeMirrorRequest;
import io.varve.proto.v1.ResumeMirrorResponse;
import io.varve.proto.v1.VerifyMirrorRequest;
import io.varve.proto.v1.VerifyMirrorResponse;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.SortedMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;

/**
 * The methods of {@code mirror.proto}, which says what each one does. A method runs on a call thread. It throws a {@link BrokerException} if it
 * refuses before it starts; after that, its future fails with one. <i>Thread-safe.</i>
 */
public final class LinkOperations {
    /** The operations that read the source themselves. */
    public record Comparisons(
            BiFunction<Caller, CheckMirrorRequest, CompletableFuture<CheckMirrorResponse>> check,
            BiFunction<Caller, VerifyMirrorRequest, CompletableFuture<VerifyMirrorResponse>> verify,
            BiFunction<Caller, CopyMirrorAclsRequest, CompletableFuture<CopyMirrorAclsResponse>> acls) {}

    private final TaskContext node;
    private final TaskCalls calls;
    private final Comparisons comparisons;
    private final BiConsumer<Caller, String> audit;

    /** @param audit writes a line about a change to the audit log */
    public LinkOperations(TaskCalls calls, Comparisons comparisons, BiConsumer<Caller, String> audit) {
        this.node = calls.node;
        this.calls = calls;
        this.comparisons = comparisons;
        this.audit = audit;
    }

    /**
     * Checks no permission. It completes within a few seconds even if the source, a node or a link's coordinator is down, and reports that in
     * the link's errors. Without links it completes at once.
     */
    public CompletableFuture<DescribeMirrorsResponse> describeMirrors(DescribeMirrorsRequest request) {
        MetadataImage image = node.image();
        Collection<MirrorLink> links = request.getName().isEmpty()
                ? image.links().values()
                : List.of(LinkDescriptions.require(image, request.getName()));
        return Futures.all(links.stream()
                        .map(link -> new LinkStatus(calls, false)
                                .describe(link, request.getIncludePartitions())
                                .thenApply(LinkStatus.Described::link))
                        .toList())
                .thenApply(all -> DescribeMirrorsResponse.newBuilder()
                        .addAllLinks(all)
                        .setSupportsCluster(true)
                        .build());
    }

    public CompletableFuture<CheckMirrorResponse> checkMirror(Caller caller, CheckMirrorRequest request) {
        caller.authorize(request);
        MetadataImage image = node.image();
        LinkSpec spec = request.hasSettings()
                ? LinkDescriptions.spec(request.getSettings())
                : image.link(request.getName()).map(MirrorLink::spec).orElseGet(() -> LinkSpec.of("*"));
        return check(caller, image, request.getName(), spec);
    }

    /** The name selects a file, and so it is validated, with the settings, before any node uses it. */
    private CompletableFuture<CheckMirrorResponse> check(
            Caller caller, MetadataImage image, String name, LinkSpec spec) {
        unlessRefused(LinkCommands.refusal(image, name, spec));
        var request = CheckMirrorRequest.newBuilder().setName(name).setSettings(LinkDescriptions.settings(spec));
        return comparisons.check().apply(caller, request.build()).thenApply(check -> {
            var problems = new ArrayList<>(check.getProblemsList());
            problems.removeIf(one -> replacesMqttTopic(image, spec, check)
                    && one.getReason().equals("TOPIC_EXISTS")
                    && one.getSubject().equals("topic=" + MqttSetup.DEFAULT_TOPIC));
            return check.toBuilder().clearProblems().addAllProblems(problems).build();
        });
    }

    /** M15: the topic that this cluster created for an early device gives way to the source's, if it is empty. */
    private static boolean replacesMqttTopic(MetadataImage image, LinkSpec spec, CheckMirrorResponse check) {
        return spec.cluster()
                && check.getTopicsList().contains(MqttSetup.DEFAULT_TOPIC)
                && MqttSetup.hasAutomaticTopic(image);
    }

    public CompletableFuture<CreateMirrorResponse> createMirror(Caller caller, CreateMirrorRequest request) {
        caller.authorize(request);
        MetadataImage image = node.image();
        String name = request.getName();
        LinkSpec spec = LinkDescriptions.spec(request.getSettings());
        MirrorLink existing = image.link(name).orElse(null);
        if (existing != null) {
            var same = new MirrorCommand.SetLink(name, MirrorCommand.NEW_LINK, existing.sourceClusterId(), spec);
            unlessRefused(TopicRequests.dryRun(image, same).rejection());
            return CompletableFuture.completedFuture(CreateMirrorResponse.getDefaultInstance());
        }
        return check(caller, image, name, spec).thenCompose(check -> {
            var response = CreateMirrorResponse.newBuilder().setCheck(check);
            if (check.getProblemsCount() > 0) {
                return CompletableFuture.completedFuture(response.build());
            }
            var command = new MirrorCommand.SetLink(name, MirrorCommand.NEW_LINK, check.getSourceClusterId(), spec);
            // Finding the coordinator creates the offsets topic, so that the task can start at once.
            return node.broker()
                    .groups()
                    .findCoordinator(Caller.cluster(), name)
                    .thenCompose(coordinator -> replacesMqttTopic(image, spec, check)
                            ? node.broker().mqtt().releaseDefaultTopic()
                            : CompletableFuture.<Void>completedFuture(null))
                    .thenCompose(released -> change(
                            caller,
                            command,
                            "created link " + name + " to cluster " + check.getSourceClusterId() + " with " + spec))
                    .thenApply(done -> response.setCreated(true).build());
        });
    }

    public CompletableFuture<AlterMirrorResponse> alterMirror(Caller caller, AlterMirrorRequest request) {
        caller.authorize(request);
        MirrorLink link = link(request.getName());
        // An older client does not know these two settings, and must not drop them.
        var kept = MirrorSettings.newBuilder()
                .setCluster(link.spec().cluster())
                .setPrune(link.spec().prune());
        LinkSpec spec = LinkDescriptions.spec(
                request.hasBase()
                        ? merge(LinkDescriptions.settings(link.spec()), request)
                        : kept.mergeFrom(request.getSettings()).build());
        // If the link changes meanwhile, the version fails the command, and clients repeat the call.
        var command = new MirrorCommand.SetLink(link.name(), link.version(), link.sourceClusterId(), spec);
        return change(caller, command, "altered link " + link.name() + " to " + spec)
                .thenApply(done -> AlterMirrorResponse.newBuilder()
                        .setSettings(LinkDescriptions.settings(spec))
                        .build());
    }

    /** Applies what the request changes in its base to the present settings. */
    private static MirrorSettings merge(MirrorSettings present, AlterMirrorRequest request) {
        MirrorSettings base = request.getBase();
        MirrorSettings wanted = request.getSettings();
        MirrorSettings.Builder merged = present.toBuilder();
        for (var field : MirrorSettings.getDescriptor().getFields()) {
            if (!field.isMapField() && !wanted.getField(field).equals(base.getField(field))) {
                merged.setField(field, wanted.getField(field));
            }
        }
        var configs = Maps.difference(base.getConfigsMap(), wanted.getConfigsMap());
        configs.entriesOnlyOnLeft().keySet().forEach(merged::removeConfigs);
        configs.entriesDiffering().forEach((key, values) -> merged.putConfigs(key, values.rightValue()));
        return merged.putAllConfigs(configs.entriesOnlyOnRight()).build();
    }

    public CompletableFuture<PauseMirrorResponse> pauseMirror(Caller caller, PauseMirrorRequest request) {
        caller.authorize(request);
        String name = link(request.getName()).name();
        if (request.getTopicsCount() == 0) {
            return change(caller, new MirrorCommand.PauseLink(name, true), "paused link " + name)
                    .thenApply(done -> PauseMirrorResponse.getDefaultInstance());
        }
        SortedMap<String, TopicImage> topics = LinkDescriptions.mirrors(node.image(), name, request.getTopicsList());
        var pause = new Pause(PauseReason.OPERATOR, "an operator paused it");
        return change(
                        caller,
                        new MirrorCommand.PauseMirrorTopics(name, ids(topics), pause),
                        "paused topics " + request.getTopicsList() + " of link " + name)
                .thenApply(done -> PauseMirrorResponse.newBuilder()
                        .addAllTopics(topics.keySet())
                        .build());
    }

    public CompletableFuture<ResumeMirrorResponse> resumeMirror(Caller caller, ResumeMirrorRequest request) {
        caller.authorize(request);
        MirrorLink link = link(request.getName());
        String name = link.name();
        SortedMap<String, TopicImage> topics = LinkDescriptions.mirrors(node.image(), name, request.getTopicsList());
        boolean resumesLink = link.paused() && request.getTopicsCount() == 0;
        List<String> paused = topics.values().stream()
                .filter(topic -> topic.mode().pause().isPresent())
                .map(TopicImage::name)
                .toList();
        // After a long pause of the link, its topics need the waiver although none of them has paused yet.
        if (!(resumesLink && request.getAcceptLoss())) {
            topics.keySet().retainAll(new HashSet<>(paused));
        }
        String what = "resumed " + topics(request.getTopicsList()) + " of link " + name
                + (request.getAcceptLoss() ? ", accepting loss" : "");
        CompletableFuture<Void> resumed = topics.isEmpty()
                ? CompletableFuture.completedFuture(null)
                : change(
                        caller, new MirrorCommand.ResumeMirrorTopics(name, ids(topics), request.getAcceptLoss()), what);
        return (resumesLink
                        ? resumed.thenCompose(done ->
                                change(caller, new MirrorCommand.PauseLink(name, false), "resumed link " + name))
                        : resumed)
                .thenApply(done ->
                        ResumeMirrorResponse.newBuilder().addAllTopics(paused).build());
    }

    public CompletableFuture<DeleteMirrorResponse> deleteMirror(Caller caller, DeleteMirrorRequest request) {
        caller.authorize(request);
        String name = request.getName();
        if (node.image().link(name).isEmpty()) {
            return CompletableFuture.completedFuture(DeleteMirrorResponse.getDefaultInstance());
        }
        return change(caller, new MirrorCommand.DeleteLink(name), "deleted link " + name)
                .thenApply(done ->
                        DeleteMirrorResponse.newBuilder().setDeleted(true).build());
    }

    public CompletableFuture<VerifyMirrorResponse> verifyMirror(Caller caller, VerifyMirrorRequest request) {
        caller.authorize(request);
        link(request.getName());
        return comparisons.verify().apply(caller, request);
    }

    public CompletableFuture<CopyMirrorAclsResponse> copyMirrorAcls(Caller caller, CopyMirrorAclsRequest request) {
        caller.authorize(request);
        link(request.getName());
        return comparisons.acls().apply(caller, request);
    }

    public CompletableFuture<PromoteMirrorResponse> promoteMirror(Caller caller, PromoteMirrorRequest request) {
        caller.authorize(request);
        String what = "promoted "
                + (request.getGroup().isEmpty() ? topics(request.getTopicsList()) : "group " + request.getGroup())
                + " of link " + request.getName() + (request.getForce() ? ", by force" : "")
                + (request.getAcceptLoss() ? ", accepting loss" : "");
        return new ModeChanges(calls)
                .promote(caller, link(request.getName()), request)
                .thenApply(response -> {
                    if (!request.getPreview()) {
                        audit.accept(caller, what);
                    }
                    return response;
                });
    }

    private static String topics(List<String> patterns) {
        return "topics " + (patterns.isEmpty() ? List.of("*") : patterns);
    }

    public CompletableFuture<DemoteTopicsResponse> demoteTopics(Caller caller, DemoteTopicsRequest request) {
        caller.authorize(request);
        String what = "made topics " + request.getTopicsList() + (request.getUndo() ? " writable" : " read-only");
        return new ModeChanges(calls).demote(caller, node.image(), request, command -> change(caller, command, what));
    }

    private MirrorLink link(String name) {
        return LinkDescriptions.require(node.image(), name);
    }

    private static List<UUID> ids(SortedMap<String, TopicImage> topics) {
        return topics.values().stream().map(TopicImage::id).toList();
    }

    /** Submits a command in the caller's name, and audits it once it is committed (X2). */
    private CompletableFuture<Void> change(Caller caller, MirrorCommand command, String what) {
        return Futures.withBrokerErrors(node.controller().by(caller.principal()).mirror(command))
                .thenAcceptAsync(
                        result -> {
                            unlessRefused(result.rejection());
                            audit.accept(caller, what);
                        },
                        node.calls());
    }
}
