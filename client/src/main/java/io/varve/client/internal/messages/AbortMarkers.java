// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.messages;

/** Lets the {@code varve} command ask a consumer about the markers that it hides. This is not public API. */
public interface AbortMarkers {
    /** Returns whether the consumer has passed the end of an aborted transaction. <i>Thread-safe.</i> */
    boolean hasPassedAbortMarker();
}
