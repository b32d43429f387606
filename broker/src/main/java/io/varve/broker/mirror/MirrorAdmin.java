// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.mirror;

import com.google.protobuf.Message;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Refusals;
import io.varve.broker.security.AccessControl;
import io.varve.broker.security.Caller;
import io.varve.proto.v1.DescribeMirrorsRequest;
import io.varve.proto.v1.DescribeMirrorsResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.MirrorDescription;
import io.varve.proto.v1.MirrorFinding;
import io.varve.proto.v1.MirrorSettings;
import io.varve.proto.v1.MirrorTopicDescription;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Authorizes the calls of {@code mirror.proto}, and passes them to the {@link MirrorOperations} of the node. <i>Thread-safe.</i> */
public final class MirrorAdmin {
    private static final String HIDDEN = "the details need the permission to describe all topics and groups";

    private final AccessControl access;
    private volatile @Nullable MirrorOperations operations; // volatile: set during the node's start

    public MirrorAdmin(AccessControl access) {
        this.access = access;
    }

    /** The mirror feature calls this once, before the listeners accept clients. The operations need the assembled broker. */
    public void serve(MirrorOperations served) {
        operations = served;
    }

    /** Describes links to a caller who may describe the cluster, without the topics and groups that the caller may not see. */
    public CompletableFuture<DescribeMirrorsResponse> describeMirrors(Caller caller, DescribeMirrorsRequest request) {
        caller.authorize(request);
        return describe(caller, request);
    }

    /** As {@link #describeMirrors}, for a caller whom another operation has authorized. */
    public CompletableFuture<DescribeMirrorsResponse> describe(Caller caller, DescribeMirrorsRequest request) {
        MirrorOperations served = operations;
        if (served == null) {
            return CompletableFuture.completedFuture(DescribeMirrorsResponse.getDefaultInstance());
        }
        return served.describeMirrors(request)
                .thenApply(all -> DescribeMirrorsResponse.newBuilder()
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
            visible.getErrorsBuilderList()
                    .forEach(error ->
                            error.setMessage(error.getReason() + "; " + HIDDEN).clearNextStep());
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

    /**
     * Authorizes and audits any other request, and returns the operations that may then be called with it.
     *
     * @throws BrokerException if ACLs are enforced and the caller is not a super user
     */
    public MirrorOperations authorize(Caller caller, Message request) {
        caller.authorize(request);
        // X2: a link reads with the nodes' credentials, and writes topics, offsets and ACLs regardless of the caller's
        // own permissions.
        if (access.isEnforcing() && !access.rules().image().isSuper(caller.principal())) {
            throw new BrokerException(Refusals.of(
                    ErrorReason.ERROR_REASON_CLUSTER_AUTHORIZATION_FAILED,
                    caller.principal() + " may not manage mirroring: only super users may",
                    "authenticate as a super user or, if you can read a node's storage directory, add --owner DIRECTORY",
                    Map.of()));
        }
        MirrorOperations served = operations;
        if (served == null) {
            throw new BrokerException(ErrorReason.ERROR_REASON_UNSUPPORTED_VERSION, "this node runs without mirroring");
        }
        return served;
    }
}
