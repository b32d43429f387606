// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import io.varve.metadata.MetadataRejection;
import io.varve.proto.v1.ErrorReason;
import java.util.concurrent.CompletionException;
import org.apache.ratis.protocol.exceptions.LeaderNotReadyException;
import org.apache.ratis.protocol.exceptions.LeaderSteppingDownException;
import org.apache.ratis.protocol.exceptions.NotLeaderException;
import org.apache.ratis.protocol.exceptions.ReconfigurationInProgressException;
import org.apache.ratis.protocol.exceptions.ReconfigurationTimeoutException;
import org.apache.ratis.protocol.exceptions.ResourceUnavailableException;
import org.apache.ratis.protocol.exceptions.SetConfigurationException;

/** Converts the failures of Ratis to rejections. */
final class Rejections {

    private Rejections() {}

    static MetadataRejection of(Throwable failure) {
        var cause = failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        if (cause instanceof MetadataRejection rejection) {
            return rejection;
        } else if (cause instanceof LeaderNotReadyException || cause instanceof LeaderSteppingDownException) {
            return MetadataRejection.notApplied(
                    ErrorReason.ERROR_REASON_NOT_CONTROLLER, "this node is not, or no longer, the active controller");
        } else if (cause instanceof ResourceUnavailableException) {
            return tooMany();
        } else if (cause instanceof ReconfigurationInProgressException) {
            return MetadataRejection.notApplied(
                    ErrorReason.ERROR_REASON_INVALID_UPDATE_VERSION,
                    "another change of the voters of the metadata quorum is in progress");
        } else if (cause instanceof ReconfigurationTimeoutException) {
            return MetadataRejection.notApplied(
                    ErrorReason.ERROR_REASON_REQUEST_TIMED_OUT,
                    "the new voter of the metadata quorum stopped responding before it had caught up");
        } else if (cause instanceof SetConfigurationException) {
            return MetadataRejection.notApplied(
                    ErrorReason.ERROR_REASON_INVALID_UPDATE_VERSION,
                    "the voters of the metadata quorum have changed in the meantime");
        } else if (cause instanceof NotLeaderException) {
            // Pending commands also get this on a loss of leadership, and their entries may still be committed.
            return MetadataRejection.indeterminate(
                    ErrorReason.ERROR_REASON_NOT_CONTROLLER, "this node stopped being the active controller");
        }
        return MetadataRejection.indeterminate(
                ErrorReason.ERROR_REASON_QUORUM_UNAVAILABLE, "the metadata quorum failed: " + cause);
    }

    static MetadataRejection tooMany() {
        return MetadataRejection.notApplied(
                ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED, "too many metadata commands are in flight");
    }

    static MetadataRejection stalled(int nodeId) {
        return MetadataRejection.notApplied(
                ErrorReason.ERROR_REASON_QUORUM_UNAVAILABLE,
                "node " + nodeId + " is stalled and cannot lead the metadata quorum; try again when it has recovered");
    }

    /** @param leader the node that leads; 0 if none is known */
    static MetadataRejection notLeader(int leader) {
        return MetadataRejection.notApplied(
                ErrorReason.ERROR_REASON_NOT_CONTROLLER,
                "this node is not the leader of the metadata quorum"
                        + (leader == 0 ? ", and no leader is known" : "; the leader is node " + leader));
    }
}
