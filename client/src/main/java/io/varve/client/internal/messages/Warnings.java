// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.messages;

import java.util.List;

/** Lets the {@code varve} command show what a consumer only logs: storage errors and lost records. This is not public API. */
public interface Warnings {
    /** Returns the newest messages that were not returned yet. Only the thread that polls may call it. */
    List<String> takeWarnings();
}
