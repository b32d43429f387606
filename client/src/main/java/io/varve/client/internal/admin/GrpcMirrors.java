// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.admin;

import static io.varve.proto.v1.MirrorServiceGrpc.getAlterMirrorMethod;
import static io.varve.proto.v1.MirrorServiceGrpc.getCheckMirrorMethod;
import static io.varve.proto.v1.MirrorServiceGrpc.getCreateMirrorMethod;
import static io.varve.proto.v1.MirrorServiceGrpc.getDeleteMirrorMethod;
import static io.varve.proto.v1.MirrorServiceGrpc.getDemoteTopicsMethod;
import static io.varve.proto.v1.MirrorServiceGrpc.getDescribeMirrorsMethod;
import static io.varve.proto.v1.MirrorServiceGrpc.getPauseMirrorMethod;
import static io.varve.proto.v1.MirrorServiceGrpc.getPromoteMirrorMethod;
import static io.varve.proto.v1.MirrorServiceGrpc.getResumeMirrorMethod;

import io.varve.client.AdminMirrors;
import io.varve.client.ErrorCode;
import io.varve.client.MirrorFinding;
import io.varve.client.MirrorLink;
import io.varve.client.MirrorSettings;
import io.varve.client.internal.Errors;
import io.varve.client.internal.Exceptions;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.client.internal.messages.MirrorVerification;
import io.varve.client.internal.messages.Requests;
import io.varve.proto.v1.AlterMirrorRequest;
import io.varve.proto.v1.CheckMirrorRequest;
import io.varve.proto.v1.CheckMirrorResponse;
import io.varve.proto.v1.CreateMirrorRequest;
import io.varve.proto.v1.DeleteMirrorRequest;
import io.varve.proto.v1.DemoteTopicsRequest;
import io.varve.proto.v1.MirrorDescription;
import io.varve.proto.v1.MirrorPartitionDescription;
import io.varve.proto.v1.MirrorTopicDescription;
import io.varve.proto.v1.PauseMirrorRequest;
import io.varve.proto.v1.PromoteMirrorRequest;
import io.varve.proto.v1.ResumeMirrorRequest;
import io.varve.proto.v1.VerifyMirrorRequest;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** {@link AdminMirrors} over the mirror service. <i>Thread-safe.</i> */
record GrpcMirrors(AdminMessages messages) implements AdminMirrors {

    @Override
    public CompletableFuture<Report> check(String link, MirrorSettings settings) {
        var request = CheckMirrorRequest.newBuilder().setName(link).setSettings(message(settings));
        return messages.call(getCheckMirrorMethod(), request.build(), GrpcMirrors::report);
    }

    @Override
    public CompletableFuture<Report> create(String link, MirrorSettings settings) {
        var request = CreateMirrorRequest.newBuilder().setName(link).setSettings(message(settings));
        return messages.call(getCreateMirrorMethod(), request.build(), answer -> {
            Report report = report(answer.getCheck());
            if (!report.problems().isEmpty()) {
                MirrorFinding first = report.problems().get(0);
                throw Exceptions.of(
                        Errors.local(ErrorCode.FAILED_PRECONDITION, first.reason(), first.message(), first.nextStep()));
            }
            return report;
        });
    }

    @Override
    public CompletableFuture<Void> alter(String link, MirrorSettings settings) {
        var request = AlterMirrorRequest.newBuilder().setName(link).setSettings(message(settings));
        return messages.call(getAlterMirrorMethod(), request.build(), answer -> null);
    }

    @Override
    public CompletableFuture<Void> pause(String link, List<String> topics) {
        var request = PauseMirrorRequest.newBuilder().setName(link).addAllTopics(topics);
        return messages.call(getPauseMirrorMethod(), request.build(), answer -> null);
    }

    @Override
    public CompletableFuture<Void> resume(String link, List<String> topics, boolean acceptLoss) {
        var request = ResumeMirrorRequest.newBuilder()
                .setName(link)
                .addAllTopics(topics)
                .setAcceptLoss(acceptLoss);
        return messages.call(getResumeMirrorMethod(), request.build(), answer -> null);
    }

    @Override
    public CompletableFuture<Void> delete(String link) {
        var request = DeleteMirrorRequest.newBuilder().setName(link);
        return messages.call(getDeleteMirrorMethod(), request.build(), answer -> null);
    }

    @Override
    public CompletableFuture<List<MirrorLink>> list() {
        return messages.call(
                getDescribeMirrorsMethod(),
                Requests.describeMirrors("", true),
                answer -> answer.getLinksList().stream().map(GrpcMirrors::link).toList());
    }

    @Override
    public CompletableFuture<MirrorLink> describe(String link) {
        return messages.call(
                getDescribeMirrorsMethod(),
                Requests.describeMirrors(required(link, "link"), true),
                answer -> link(Answers.sized(answer.getLinksList(), 1, "DescribeMirrors")
                        .get(0)));
    }

    @Override
    public CompletableFuture<Report> verify(String link, List<String> topics, boolean full) {
        var request = VerifyMirrorRequest.newBuilder()
                .setName(link)
                .addAllTopics(topics)
                .setFull(full);
        return messages.toUser(
                MirrorVerification.run(messages, request.build(), progress -> {}),
                answer -> new Report(findings(answer.getDifferencesList()), findings(answer.getWarningsList())));
    }

    @Override
    public CompletableFuture<Promotion> promote(String link, List<String> topics, boolean acceptLoss) {
        return promote(
                link, PromoteMirrorRequest.newBuilder().addAllTopics(topics).setAcceptLoss(acceptLoss));
    }

    @Override
    public CompletableFuture<Promotion> previewForcedPromotion(String link, List<String> topics) {
        return promote(
                link,
                PromoteMirrorRequest.newBuilder()
                        .addAllTopics(topics)
                        .setForce(true)
                        .setPreview(true));
    }

    @Override
    public CompletableFuture<Promotion> forcePromotion(String link, List<String> topics) {
        return promote(
                link, PromoteMirrorRequest.newBuilder().addAllTopics(topics).setForce(true));
    }

    @Override
    public CompletableFuture<Promotion> promoteGroup(String link, String group, boolean force) {
        return promote(
                link,
                PromoteMirrorRequest.newBuilder()
                        .setGroup(required(group, "group"))
                        .setForce(force));
    }

    private CompletableFuture<Promotion> promote(String link, PromoteMirrorRequest.Builder request) {
        return messages.call(
                getPromoteMirrorMethod(),
                request.setName(link).build(),
                answer -> new Promotion(
                        topics(answer.getTopicsList()), answer.getGroupsList(), findings(answer.getWarningsList())));
    }

    @Override
    public CompletableFuture<List<String>> demote(List<String> topics) {
        return demote(topics, false);
    }

    @Override
    public CompletableFuture<List<String>> undoDemotion(List<String> topics) {
        return demote(topics, true);
    }

    private CompletableFuture<List<String>> demote(List<String> topics, boolean undo) {
        var request = DemoteTopicsRequest.newBuilder().addAllTopics(topics).setUndo(undo);
        return messages.call(getDemoteTopicsMethod(), request.build(), answer -> List.copyOf(answer.getTopicsList()));
    }

    /** Rejects an empty name, which in a request would select every link or every topic. */
    private static String required(String name, String what) {
        if (name.isEmpty()) {
            throw new IllegalArgumentException("the name of the " + what + " is empty");
        }
        return name;
    }

    private static io.varve.proto.v1.MirrorSettings.Builder message(MirrorSettings settings) {
        return io.varve.proto.v1.MirrorSettings.newBuilder()
                .addAllBootstrap(settings.bootstrap())
                .addAllTopics(settings.topics())
                .addAllExcludedTopics(settings.excludedTopics())
                .addAllGroups(settings.groups())
                .putAllConfigs(settings.configs())
                .setThrottleBytesPerSecond(settings.throttleBytesPerSecond())
                .setAdopt(settings.adopt());
    }

    private static MirrorLink link(MirrorDescription link) {
        var settings = link.getSettings();
        return new MirrorLink(
                link.getName(),
                new MirrorSettings(
                        settings.getBootstrapList(),
                        settings.getTopicsList(),
                        settings.getExcludedTopicsList(),
                        settings.getGroupsList(),
                        settings.getConfigsMap(),
                        settings.getThrottleBytesPerSecond(),
                        settings.getAdopt()),
                !link.getPauseReason().isEmpty(),
                link.getSynced(),
                topics(link.getTopicsList()),
                Answers.time(link.getCheckpointAgeMs()),
                link.getProblemsList().stream()
                        .map(one -> new MirrorFinding(
                                one.getReason(), one.getSubject(), one.getMessage(), one.getNextStep()))
                        .toList(),
                findings(link.getSkippedList()));
    }

    private static List<MirrorLink.Topic> topics(List<MirrorTopicDescription> topics) {
        return topics.stream()
                .map(topic -> new MirrorLink.Topic(
                        topic.getName(),
                        Answers.constant(MirrorLink.TopicState.class, "MIRROR_TOPIC_STATE_", topic.getState()),
                        Optional.of(topic.getPauseReason()).filter(reason -> !reason.isEmpty()),
                        Answers.known(topic.getLag()),
                        Answers.time(topic.getCheckpointAgeMs()),
                        topic.getPartitionsList().stream()
                                .filter(partition -> partition.getEndOffset() >= 0)
                                .collect(Collectors.toMap(
                                        MirrorPartitionDescription::getPartition,
                                        MirrorPartitionDescription::getEndOffset))))
                .toList();
    }

    private static Report report(CheckMirrorResponse check) {
        return new Report(findings(check.getProblemsList()), findings(check.getWarningsList()));
    }

    private static List<MirrorFinding> findings(List<io.varve.proto.v1.MirrorFinding> findings) {
        return findings.stream()
                .map(one -> new MirrorFinding(one.getReason(), one.getSubject(), one.getMessage(), one.getNextStep()))
                .toList();
    }
}
