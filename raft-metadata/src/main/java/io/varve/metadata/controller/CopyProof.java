// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.ReplicaId;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.ScrubReplicaRequest;
import io.varve.proto.internal.v1.ScrubReplicaResponse;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Proves that one replica, the witness, has a whole log, before another copy is given up (H10, H11). The witness scrubs its log in steps, and
 * the caller carries the messages.
 *
 * <p>Intact batches alone prove nothing: a replica that is rebuilt between two steps has an empty log, which scrubs without a finding. So
 * the witness must stay a working ISR member under one registration, and its log must not end before the offsets that it is known to
 * need. <i>Confined to one thread at a time.</i>
 */
public final class CopyProof {

    /** What the steps so far have shown. */
    public enum Verdict {
        /** The next {@link #request} may follow at once. */
        INTACT_SO_FAR,
        WHOLE,
        /** A later {@link #request} may get further, for example after the witness has repaired its holes. */
        UNPROVEN
    }

    private final ReplicaId id;
    private final BrokerRef witness;
    private final long committedEndOffset;
    private long offset;

    private CopyProof(ReplicaId id, BrokerRef witness, long committedEndOffset) {
        this.id = id;
        this.witness = witness;
        this.committedEndOffset = committedEndOffset;
    }

    /**
     * Returns empty if the node cannot be a witness now.
     *
     * @param committedEndOffset a high watermark of the partition, or 0. It exposes a rebuilt witness that an outdated image still has in the ISR
     */
    public static Optional<CopyProof> begin(MetadataImage image, ReplicaId id, int node, long committedEndOffset) {
        return image.broker(node)
                .map(broker -> new CopyProof(id, new BrokerRef(node, broker.epoch()), committedEndOffset))
                .filter(proof -> proof.holdsIn(image));
    }

    int node() {
        return witness.nodeId();
    }

    /** Returns whether the witness still qualifies. */
    boolean holdsIn(MetadataImage image) {
        return image.isWorking(node())
                && image.broker(node()).orElseThrow().epoch() == witness.brokerEpoch()
                && image.partition(id.topicId(), id.partition())
                        .filter(partition -> partition.isr().contains(node()))
                        .isPresent();
    }

    /** Returns the request for the next step. */
    public ScrubReplicaRequest request() {
        return ScrubReplicaRequest.newBuilder()
                .setTopicId(Uuids.toBytes(id.topicId()))
                .setPartition(id.partition())
                .setOffset(offset)
                .build();
    }

    /** @param step null if the witness did not respond, or cannot use its log */
    public Verdict onResponse(@Nullable ScrubReplicaResponse step, MetadataImage image) {
        if (step == null || step.getDamaged() > 0 || step.getHoles() > 0) {
            return Verdict.UNPROVEN;
        }
        if (!holdsIn(image) || step.getLogEndOffset() < Math.max(offset, committedEndOffset)) {
            offset = 0; // The earlier steps may have read another log.
            return Verdict.UNPROVEN;
        }
        if (step.getFinished()) {
            return Verdict.WHOLE;
        }
        offset = step.getNextOffset();
        return Verdict.INTACT_SO_FAR;
    }
}
