// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.transactions;

import io.varve.broker.error.Futures;
import io.varve.broker.transaction.TransactionOperations;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Handler;
import io.varve.proto.v1.AbortHangingTransactionRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData.WritableTxnMarkerPartitionResult;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData.WritableTxnMarkerResult;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData.WritableTxnMarkerTopicResult;
import org.apache.kafka.common.protocol.Errors;

/** Aborts a hanging transaction for an operator (T14). Coordinators send their markers to the peer port, so no client can commit with this request. */
public record WriteTxnMarkers(TransactionOperations transactions) implements Handler<WriteTxnMarkersRequestData> {

    @Override
    public void handle(Call call, WriteTxnMarkersRequestData request) {
        WriteTxnMarkersResponseData response = new WriteTxnMarkersResponseData();
        List<CompletableFuture<WritableTxnMarkerPartitionResult>> parts = new ArrayList<>();
        for (WritableTxnMarker marker : request.markers()) {
            var ofProducer = new WritableTxnMarkerResult().setProducerId(marker.producerId());
            response.markers().add(ofProducer);
            for (var topic : marker.topics()) {
                var ofTopic = new WritableTxnMarkerTopicResult().setName(topic.name());
                ofProducer.topics().add(ofTopic);
                for (int partition : topic.partitionIndexes()) {
                    var result = new WritableTxnMarkerPartitionResult().setPartitionIndex(partition);
                    ofTopic.partitions().add(result);
                    parts.add(abort(call, marker, topic.name(), partition).thenApply(result::setErrorCode));
                }
            }
        }
        call.answer(Futures.all(parts).thenApply(done -> response));
    }

    private CompletableFuture<Short> abort(Call call, WritableTxnMarker marker, String topic, int partition) {
        if (marker.transactionResult()) {
            return CompletableFuture.completedFuture(Errors.INVALID_REQUEST.code());
        }
        var request = AbortHangingTransactionRequest.newBuilder()
                .setTopic(topic)
                .setPartition(partition)
                .setProducerId(marker.producerId())
                .setProducerEpoch(marker.producerEpoch())
                .build();
        return CompletableFuture.completedFuture(request)
                .thenCompose(one -> transactions.abortHangingLocal(call.caller(), one))
                .handle((done, failure) -> failure == null ? Errors.NONE.code() : Codes.readCode(failure));
    }
}
