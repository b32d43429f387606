// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

/** What came of one attempt to connect to a node's node-to-node port. */
public enum DialResult {
    /** Somebody listens there. */
    ANSWERED,
    /** The host says that nobody does. */
    REFUSED,
    /** The connection was cut at once. */
    RESET,
    /** There was no answer in time, no route, or no address. By itself this proves nothing. */
    SILENT
}
