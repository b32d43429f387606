// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.command;

import io.varve.metadata.image.RequestId;
import java.util.Optional;

/**
 * A command's body with its envelope. <i>Immutable.</i>
 *
 * @param controllerEpoch the term in which the deciding controller was activated; the command is refused if its entry has another term. It is
 *     {@link #UNFENCED} for commands that are fenced by the epochs in their bodies.
 * @param requestId for commands that must not be executed twice
 * @param nowMillis the submitter's wall-clock time, which is stored in notices and marks
 * @param principal the principal that requested the change; empty for the cluster itself
 * @param validateOnly whether only the result is wanted, and nothing is to change
 */
public record MetadataCommand(
        long controllerEpoch,
        Optional<RequestId> requestId,
        long nowMillis,
        String principal,
        CommandBody body,
        boolean validateOnly,
        StoreCheck storeCheck) {

    public MetadataCommand(
            long controllerEpoch, Optional<RequestId> requestId, long nowMillis, String principal, CommandBody body) {
        this(controllerEpoch, requestId, nowMillis, principal, body, false, StoreCheck.NONE);
    }

    public static final long UNFENCED = 0;

    /** The maximum size of a command in bytes, which must fit into one Ratis entry. */
    public static final int MAX_BYTES = 1_000_000;

    public static MetadataCommand unfenced(CommandBody body) {
        return new MetadataCommand(UNFENCED, Optional.empty(), 0, "", body);
    }

    public static MetadataCommand decidedBy(long controllerEpoch, CommandBody body) {
        return new MetadataCommand(controllerEpoch, Optional.empty(), 0, "", body);
    }

    /** Returns a command that the controller answers without submitting it. A release below feature level 9 would execute it. */
    public static MetadataCommand validation(CommandBody body) {
        return new MetadataCommand(UNFENCED, Optional.empty(), 0, "", body, true, StoreCheck.NONE);
    }

    public MetadataCommand once(RequestId id) {
        return new MetadataCommand(
                controllerEpoch, Optional.of(id), nowMillis, principal, body, validateOnly, storeCheck);
    }

    public MetadataCommand by(String requester) {
        return new MetadataCommand(controllerEpoch, requestId, nowMillis, requester, body, validateOnly, storeCheck);
    }

    public MetadataCommand at(long wallMillis) {
        return new MetadataCommand(controllerEpoch, requestId, wallMillis, principal, body, validateOnly, storeCheck);
    }

    public MetadataCommand checked(StoreCheck check) {
        return new MetadataCommand(controllerEpoch, requestId, nowMillis, principal, body, validateOnly, check);
    }
}
