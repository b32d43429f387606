// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.client;

import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.ReplicaReport;
import io.varve.storage.LogId;
import org.jspecify.annotations.Nullable;

/** What a simulated administrator can find out: what is committed, and where replicas stand. */
public interface OperatorView {
    MetadataImage committed();

    /** Null if the node does not run, or has no sound replica of it. */
    @Nullable
    ReplicaReport report(int node, LogId id);
}
