// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.producer;

import io.varve.client.ErrorDetails;
import java.util.List;

/** The effects of a {@link ProducerCore}. They are called on the core's thread, inside an event, and must not call the core back. */
public interface ProducerPort {
    /** Moves everything collected for a partition and not yet handed over into the list, in order, the open batch last. */
    void seal(String topic, int partition, List<Batch> into);

    /** Opens a stream to a node; answered by nodeReady or nodeDown. */
    void connect(int node);

    /** Writes a batch to the node's stream, and returns whether the stream is still writable. If not, nodeReady follows. */
    boolean send(int node, SendAttempt flight);

    /** Cancels a stream whose response is overdue; answered by nodeDown. */
    void reset(int node);

    /** Asks for a topic's metadata; answered by metadata or metadataFailed. */
    void refreshMetadata(String topic);

    /**
     * Reports the metadata by which records are routed from now on. If it has a new topic id, the core has forgotten the
     * old partitions, and everything that was collected for them must be routed again, before any later record.
     *
     * @param unsent the batches that the old topic has not stored, in order within each partition. The core gives them up
     */
    void route(TopicView view, List<Batch> unsent);

    /** Asks for a producer id; answered by producerId or producerIdFailed. */
    void allocateProducerId();

    /** Reports that the records are stored. The base offset is -1 if it is not known. */
    void complete(Batch batch, long baseOffset, long logAppendTimeMs);

    /** Reports that the records have failed. The error's outcome says whether they may still be stored. */
    void fail(Batch batch, ErrorDetails error);

    /** Frees the batch's bytes, which no connection will read again. It is called once, after complete or fail. */
    void release(Batch batch);
}
