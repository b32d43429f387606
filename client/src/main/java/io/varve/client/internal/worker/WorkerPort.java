// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.worker;

import io.varve.client.ErrorDetails;
import io.varve.proto.v1.WorkRequest;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The effects of a {@link WorkerCore}. No method may call the core. */
public interface WorkerPort {
    /** Opens a Work stream. Its number is never used again. A failure is reported by {@link WorkerCore#ended}. */
    void open(int stream, int node);

    void send(int stream, WorkRequest request);

    /** Ends a stream, so that the node returns the records that it still has locked for it. */
    void halfClose(int stream);

    /** Requests a topic's metadata, which {@link WorkerCore#metadata} or {@link WorkerCore#metadataFailed} answers. */
    void refresh(String topic);

    /**
     * Reports the outcome of decisions, once for each.
     *
     * @param error null if they are confirmed
     */
    void completed(List<Decision> decisions, @Nullable ErrorDetails error);

    /** Reports the failure of a stream or an attachment, after which the core tries again. */
    void retrying(ErrorDetails error, int failuresInARow);
}
