// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.link;

/** The state of a stream's connection attempt. */
public enum StreamState {
    DOWN,
    CONNECTING,
    /** The Hello was sent, and has no response yet. */
    GREETING,
    UP
}
