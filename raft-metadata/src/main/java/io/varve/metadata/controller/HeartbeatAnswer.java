// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

import io.varve.metadata.HeartbeatReply;
import io.varve.metadata.MetadataRejection;

/** The controller's response to a node's heartbeat. <i>Immutable.</i> */
public sealed interface HeartbeatAnswer {

    record Accepted(HeartbeatReply reply) implements HeartbeatAnswer {}

    /** The receiver is not the active controller, or the sender's registration is not current. */
    record Refused(MetadataRejection rejection) implements HeartbeatAnswer {}
}
