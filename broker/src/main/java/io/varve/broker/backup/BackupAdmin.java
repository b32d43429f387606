// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.backup;

import com.google.protobuf.Message;
import io.varve.broker.error.BrokerException;
import io.varve.broker.security.AccessControl;
import io.varve.broker.security.Caller;
import io.varve.broker.security.ClientText;
import io.varve.proto.v1.DescribeRestoresRequest;
import io.varve.proto.v1.DescribeRestoresResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ListRemotePrefixesRequest;
import io.varve.proto.v1.ListRemotePrefixesResponse;
import io.varve.proto.v1.PurgeRemotePrefixRequest;
import io.varve.proto.v1.PurgeRemotePrefixResponse;
import io.varve.proto.v1.RestoreState;
import io.varve.proto.v1.RestoreTopicsRequest;
import io.varve.proto.v1.RestoreTopicsResponse;
import io.varve.proto.v1.TopicRestorePlan;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Authorizes and audits the calls of {@code remote.proto}, and passes them to the {@link BackupOperations} of the node. <i>Thread-safe.</i> */
public final class BackupAdmin {
    private static final int TEXT_MAX = 1000;

    private final AccessControl access;
    private volatile @Nullable BackupOperations operations; // volatile: set during the node's start

    public BackupAdmin(AccessControl access) {
        this.access = access;
    }

    /** The tiering feature calls this once, before the listeners accept clients. */
    public void serve(BackupOperations served) {
        operations = served;
    }

    public CompletableFuture<ListRemotePrefixesResponse> list(Caller caller, ListRemotePrefixesRequest request) {
        return authorize(caller, request).list(request);
    }

    public CompletableFuture<RestoreTopicsResponse> restore(Caller caller, RestoreTopicsRequest request) {
        BackupOperations allowed = authorize(caller, request);
        if (request.getExecute()) { // A request that fails may have created some of its topics.
            String what = request.getAll()
                    ? "all topics"
                    : ClientText.escaped(String.join(", ", request.getTopicsList()), TEXT_MAX);
            access.audit().changed(caller, "requested to restore " + what);
        }
        return allowed.restore(request).thenApply(plan -> {
            for (TopicRestorePlan topic : plan.getTopicsList()) {
                if (request.getExecute() && topic.getState() == RestoreState.RESTORE_STATE_PLANNED) {
                    access.audit()
                            .changed(caller, "restore of topic " + topic.getTopic() + " from prefix " + topic.getId());
                }
            }
            return plan;
        });
    }

    public CompletableFuture<DescribeRestoresResponse> describe(Caller caller, DescribeRestoresRequest request) {
        return authorize(caller, request).describe(request);
    }

    /** Every call is audited, because a purge continues when its caller stops asking. */
    public CompletableFuture<PurgeRemotePrefixResponse> purge(Caller caller, PurgeRemotePrefixRequest request) {
        BackupOperations allowed = authorize(caller, request);
        String what = request.getId().isEmpty()
                ? "all deleted prefixes"
                : "prefix " + ClientText.escaped(request.getId(), TEXT_MAX);
        access.audit().changed(caller, (request.getForget() ? "requested to forget " : "requested to purge ") + what);
        return allowed.purge(request);
    }

    /** The store may hold any topic of any cluster, and a restore writes topics and offsets regardless of the caller's own permissions. */
    private BackupOperations authorize(Caller caller, Message request) {
        caller.authorize(request);
        if (access.isEnforcing() && !access.rules().image().isSuper(caller.principal())) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_CLUSTER_AUTHORIZATION_FAILED,
                    caller.principal() + " may not manage the remote store: only super users may",
                    "authenticate as a super user or, if you can read a node's storage directory, add --owner DIRECTORY");
        }
        BackupOperations served = operations;
        if (served == null) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_UNSUPPORTED_VERSION, "this node runs without tiered storage");
        }
        return served;
    }
}
