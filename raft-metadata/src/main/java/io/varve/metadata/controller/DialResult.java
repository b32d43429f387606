// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

/** The result of one attempt to connect to a node's peer port. */
public enum DialResult {
    /** The connection was accepted. */
    ANSWERED,
    /** The host refused the connection. */
    REFUSED,
    /** The connection was reset immediately. */
    RESET,
    /** There was no answer in time, no route, or no address. By itself this proves nothing. */
    SILENT
}
