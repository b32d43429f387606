// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import io.varve.broker.diagnostics.ProtectionCheck;
import io.varve.broker.error.BrokerException;
import io.varve.broker.peer.LeaderRouter;
import io.varve.broker.security.AuditLog;
import io.varve.broker.security.Caller;
import io.varve.broker.security.ClientText;
import io.varve.metadata.Controller;
import io.varve.metadata.image.ClusterConfigs;
import io.varve.proto.internal.v1.ForwardBackupCallRequest;
import io.varve.proto.internal.v1.ForwardBackupCallResponse;
import io.varve.proto.v1.ClusterCopy;
import io.varve.proto.v1.DescribeProtectionRequest;
import io.varve.proto.v1.DescribeRestoresRequest;
import io.varve.proto.v1.DescribeRestoresResponse;
import io.varve.proto.v1.ListRemotePrefixesRequest;
import io.varve.proto.v1.ListRemotePrefixesResponse;
import io.varve.proto.v1.PurgeRemotePrefixRequest;
import io.varve.proto.v1.PurgeRemotePrefixResponse;
import io.varve.proto.v1.RestoreClusterStateRequest;
import io.varve.proto.v1.RestoreClusterStateResponse;
import io.varve.proto.v1.RestoreState;
import io.varve.proto.v1.RestoreTopicsRequest;
import io.varve.proto.v1.RestoreTopicsResponse;
import io.varve.proto.v1.TopicRestorePlan;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Authorizes and audits the calls of {@code remote.proto}, and passes them to the {@link Backups} of this node or of the controller. <i>Thread-safe.</i>
 *
 * @param local returns this node's backups, or throws a {@link BrokerException} if it has no store
 */
public record BackupAdmin(Supplier<Backups> local, LeaderRouter router, Controller controller, AuditLog audit) {
    private static final int TEXT_MAX = 1000;
    private static final Duration FORWARD_TIMEOUT = Duration.ofSeconds(5);

    public CompletableFuture<ListRemotePrefixesResponse> list(Caller caller, ListRemotePrefixesRequest request) {
        caller.authorize(request);
        return local.get().list(request);
    }

    public CompletableFuture<RestoreTopicsResponse> restore(Caller caller, RestoreTopicsRequest request) {
        caller.authorize(request);

        if (request.getExecute()) { // A request that fails may have created some of its topics.
            RestoreTopicsRequest flat = RestoreSelection.flatten(request);
            String what = request.getSource().getCluster()
                    ? "the cluster"
                    : flat.getAll()
                            ? "all topics"
                            : ClientText.escaped(String.join(", ", flat.getTopicsList()), TEXT_MAX);
            audit.changed(caller, "requested to restore " + what);
        }
        return local.get().restore(request).thenApply(plan -> {
            for (TopicRestorePlan topic : plan.getTopicsList()) {
                if (request.getExecute() && topic.getState() == RestoreState.RESTORE_STATE_PLANNED) {
                    audit.changed(caller, "restore of topic " + topic.getTopic() + " from prefix " + topic.getId());
                }
            }
            return plan;
        });
    }

    public CompletableFuture<RestoreClusterStateResponse> restoreState(
            Caller caller, RestoreClusterStateRequest request) {
        caller.authorize(request);

        audit.changed(
                caller,
                request.getKind().isEmpty()
                        ? "requested to end the cluster's restore, and to set backup.enable=true"
                        : "requested to restore page " + request.getPage() + " of the state "
                                + ClientText.escaped(request.getKind(), TEXT_MAX));
        return local.get().restoreState(request, caller.serials());
    }

    public CompletableFuture<DescribeRestoresResponse> describe(Caller caller, DescribeRestoresRequest request) {
        caller.authorize(request);
        var call = ForwardBackupCallRequest.newBuilder().setDescribe(request);
        return toController(call.build()).thenApply(ForwardBackupCallResponse::getDescribe);
    }

    /** Every call is audited, because a purge continues when its caller stops asking. */
    public CompletableFuture<PurgeRemotePrefixResponse> purge(Caller caller, PurgeRemotePrefixRequest request) {
        caller.authorize(request);
        String what = request.getId().isEmpty()
                ? "all deleted prefixes"
                : "prefix " + ClientText.escaped(request.getId(), TEXT_MAX);
        audit.changed(caller, (request.getForget() ? "requested to forget " : "requested to purge ") + what);
        if (request.getForget()) {
            return Backups.forget(router.image(), controller, request.getId());
        }
        var call = ForwardBackupCallRequest.newBuilder().setPurge(request);
        return toController(call.build()).thenApply(ForwardBackupCallResponse::getPurge);
    }

    /** Only an enabled backup needs the controller. */
    public CompletableFuture<ClusterCopy> assess() {
        boolean isEnabled = ClusterConfigs.of(router.image()).isBackupEnabled();
        var call = ForwardBackupCallRequest.newBuilder().setProtection(DescribeProtectionRequest.getDefaultInstance());
        return ProtectionCheck.orUnknown(
                ProtectionCheck.BACKUP,
                isEnabled,
                () -> isEnabled
                        ? toController(call.build()).thenApply(response -> response.getProtection().toBuilder())
                        : CompletableFuture.completedFuture(BackupGaps.whileDisabled(router.image())));
    }

    private CompletableFuture<ForwardBackupCallResponse> toController(ForwardBackupCallRequest call) {

        return router.callController(call, ForwardBackupCallResponse.class, FORWARD_TIMEOUT, this::answer);
    }

    /** Answers a call that this or another node has authorized and passed to the active controller. */
    public CompletableFuture<ForwardBackupCallResponse> answer(ForwardBackupCallRequest call) {
        var response = ForwardBackupCallResponse.newBuilder();
        if (call.hasProtection()) {
            return local.get()
                    .assess()
                    .thenApply(copy -> response.setProtection(copy).build());
        }
        return (call.hasPurge()
                        ? local.get().purge(call.getPurge()).thenApply(response::setPurge)
                        : local.get().describe(call.getDescribe()).thenApply(response::setDescribe))
                .thenApply(ForwardBackupCallResponse.Builder::build);
    }
}
