// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.status;

import io.varve.broker.security.Caller;
import io.varve.proto.AclWords;
import io.varve.proto.v1.DescribeMirrorsRequest;
import io.varve.proto.v1.DescribeMirrorsResponse;
import io.varve.proto.v1.MirrorDescription;
import io.varve.proto.v1.MirrorFinding;
import io.varve.proto.v1.MirrorSettings;
import io.varve.proto.v1.MirrorTopicDescription;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Describes links as far as a caller may see them. <i>Thread-safe.</i> */
public final class VisibleLinks {
    private static final String HIDDEN = "the details need the permission to describe all topics and groups";

    private final Function<DescribeMirrorsRequest, CompletableFuture<DescribeMirrorsResponse>> unfiltered;

    public VisibleLinks(Function<DescribeMirrorsRequest, CompletableFuture<DescribeMirrorsResponse>> unfiltered) {
        this.unfiltered = unfiltered;
    }

    /** Describes links to a caller who may describe the cluster, without the topics and groups that the caller may not see. */
    public CompletableFuture<DescribeMirrorsResponse> describeMirrors(Caller caller, DescribeMirrorsRequest request) {
        caller.authorize(request);
        return describe(caller, request);
    }

    /** As {@link #describeMirrors}, for a caller whom another operation has authorized. */
    CompletableFuture<DescribeMirrorsResponse> describe(Caller caller, DescribeMirrorsRequest request) {
        return unfiltered
                .apply(request)
                .thenApply(all -> all.toBuilder()
                        .clearLinks()
                        .addAllLinks(all.getLinksList().stream()
                                .map(link -> visible(caller, link))
                                .toList())
                        .build());
    }

    private static MirrorDescription visible(Caller caller, MirrorDescription link) {
        List<MirrorTopicDescription> topics = only(link.getTopicsList(), topic -> caller.seesTopic(topic.getName()));
        MirrorDescription.Builder visible = link.toBuilder()
                .clearTopics()
                .addAllTopics(topics)
                .clearPromotedGroups()
                .addAllPromotedGroups(only(link.getPromotedGroupsList(), caller::seesGroup))
                .clearSkipped()
                .addAllSkipped(only(link.getSkippedList(), finding -> sees(caller, finding)))
                .clearNotCopied()
                .addAllNotCopied(only(link.getNotCopiedList(), finding -> sees(caller, finding)))
                .clearLeftovers()
                .addAllLeftovers(only(link.getLeftoversList(), finding -> sees(caller, finding)))
                .clearErrors()
                .addAllErrors(only(link.getErrorsList(), finding -> sees(caller, finding)));
        MirrorSettings settings = link.getSettings();
        visible.getSettingsBuilder()
                .clearTopics()
                .addAllTopics(patterns(settings.getTopicsList(), caller::seesTopic))
                .clearExcludedTopics()
                .addAllExcludedTopics(patterns(settings.getExcludedTopicsList(), caller::seesTopic))
                .clearGroups()
                .addAllGroups(patterns(settings.getGroupsList(), caller::seesGroup));
        if (!visible.build().equals(link.toBuilder().setSettings(settings).build())
                || !caller.seesTopic("*")
                || !caller.seesGroup("*")) {
            // These sentences may name any topic or group of the source.
            if (!link.getCheckpointBlocker().isEmpty()) {
                visible.setCheckpointBlocker(HIDDEN);
            }
            if (!link.getState().getBlocker().isEmpty()) {
                visible.getStateBuilder().setBlocker(HIDDEN);
            }
            visible.getErrorsBuilderList()
                    .forEach(error ->
                            error.setMessage(error.getReason() + "; " + HIDDEN).clearNextStep());
        }
        if (!caller.sees(Operation.OPERATION_ALTER, Resource.RESOURCE_CLUSTER, AclWords.CLUSTER)) {
            Stream.concat(visible.getNotCopiedBuilderList().stream(), visible.getLeftoversBuilderList().stream())
                    .filter(finding -> finding.getSubject().startsWith("state="))
                    .forEach(finding -> finding.setMessage(
                                    finding.getReason() + "; the details need the permission to alter the cluster")
                            .clearNextStep());
        }
        return LinkHealth.assess(visible.build());
    }

    private static List<String> patterns(List<String> all, Predicate<String> sees) {
        return only(all, pattern -> pattern.contains("*") || sees.test(pattern));
    }

    private static boolean sees(Caller caller, MirrorFinding finding) {
        String[] subject = finding.getSubject().split("=", 2);
        return switch (subject.length < 2 ? "" : subject[0]) {
            case "topic", "partition" -> caller.seesTopic(subject[1].split(":", 2)[0]);
            case "group" -> caller.seesGroup(subject[1]);
            default -> true;
        };
    }

    private static <T> List<T> only(List<T> all, Predicate<T> kept) {
        return all.stream().filter(kept).toList();
    }
}
