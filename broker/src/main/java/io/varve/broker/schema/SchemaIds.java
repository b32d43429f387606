// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.schema;

import java.util.concurrent.CompletableFuture;

/** The ids that this node knows, for the validation of records. <i>Thread-safe</i>; no method blocks. */
public interface SchemaIds {
    /** Whether a version of the subject has this id or GUID, even a soft-deleted one. It looks only at this node's memory. */
    boolean contains(String subject, SchemaRef schema);

    /**
     * Completes, on any thread, when this node knows every id that was acknowledged before the call (R4). It fails within a few seconds if the
     * node cannot confirm that.
     */
    CompletableFuture<Void> catchUp();
}
