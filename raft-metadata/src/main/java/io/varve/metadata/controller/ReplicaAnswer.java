// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

import io.varve.metadata.image.ReplicaReport;

/** The result of asking a node about its replica of a partition (P31). <i>Immutable.</i> */
public sealed interface ReplicaAnswer {

    /** The node reported the state of its log. */
    record Report(ReplicaReport report) implements ReplicaAnswer {}

    /** The node did not respond, or has no report yet. The controller should ask again. */
    record Unreachable() implements ReplicaAnswer {}

    /**
     * The node is reachable, but its replica is unusable until it restarts. The controller treats the replica as
     * damaged (P34).
     *
     * @param why a human-readable reason
     */
    record Unusable(String why) implements ReplicaAnswer {}
}
