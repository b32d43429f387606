// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.varve.record.CoordinatorPosition;
import io.varve.record.TransactionMarker;
import io.varve.replication.RejectReason;
import io.varve.replication.producer.ProducerStates;
import io.varve.replication.producer.ProducerView;
import io.varve.replication.producer.SequenceVerdict;
import io.varve.replication.producer.Transaction;
import org.jspecify.annotations.Nullable;

/** Decides whether a leader may append a marker (T12, T14). */
final class MarkerFences {
    private MarkerFences() {}

    /** Returns why a coordinator's marker is obsolete, or null (T12). */
    static SequenceVerdict.@Nullable Refused obsolete(
            ProducerStates producers, TransactionMarker marker, CoordinatorPosition decision) {
        long id = marker.producerId();
        ProducerView producer = producers.view(id);
        if (producer == null) {
            return null;
        }
        if (marker.coordinatorEpoch() < producer.coordinatorEpoch()) {
            return new SequenceVerdict.Refused(
                    RejectReason.TRANSACTION_COORDINATOR_FENCED,
                    "producer " + id + " has a marker of coordinator epoch " + producer.coordinatorEpoch()
                            + ", but this marker has epoch " + marker.coordinatorEpoch());
        }
        if (marker.producerEpoch() < producer.epoch()) {
            return new SequenceVerdict.Refused(
                    RejectReason.INVALID_PRODUCER_EPOCH,
                    "producer " + id + " has epoch " + producer.epoch() + ", but the marker has epoch "
                            + marker.producerEpoch());
        }
        Transaction open = producers.openTransaction(id);
        CoordinatorPosition admission = open == null ? null : open.admission();
        if (admission != null && decision.isBefore(admission)) {
            return new SequenceVerdict.Refused(
                    RejectReason.TRANSACTION_COORDINATOR_FENCED,
                    "the marker of producer " + id + " was decided before its open transaction began");
        }
        return null;
    }

    /** Returns why an operator's marker does not name an open transaction, or null (T14). */
    static SequenceVerdict.@Nullable Refused notOpen(ProducerStates producers, TransactionMarker marker) {
        Transaction open = producers.openTransaction(marker.producerId());
        if (open == null) {
            return new SequenceVerdict.Refused(
                    RejectReason.INVALID_TXN_STATE, "producer " + marker.producerId() + " has no open transaction");
        }
        if (open.producerEpoch() != marker.producerEpoch()) {
            return new SequenceVerdict.Refused(
                    RejectReason.INVALID_PRODUCER_EPOCH,
                    "the open transaction of producer " + marker.producerId() + " has epoch " + open.producerEpoch()
                            + ", not " + marker.producerEpoch());
        }
        return null;
    }
}
