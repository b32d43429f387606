// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import com.google.protobuf.ByteString;
import io.varve.broker.error.BrokerException;
import io.varve.broker.schema.SchemaRef;
import io.varve.broker.schema.ValueDecoder;
import io.varve.broker.security.Caller;
import io.varve.proto.v1.DecodeValuesRequest;
import io.varve.proto.v1.DecodeValuesResponse;
import io.varve.proto.v1.DecodedValue;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ReadResponse;
import io.varve.proto.v1.RecordHeader;
import io.varve.proto.v1.StoredRecord;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiPredicate;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Filters the records of a read by their decoded keys or values. It decodes as the caller, so the registry's ACLs, limits and
 * request quota apply, and a match reveals only what the caller could decode itself. <i>Immutable.</i>
 */
record DecodedSearch(Caller caller, ValueDecoder decoder, Executor calls) {
    /**
     * Keeps the records that match, with at most one call of the registry. If that decodes only some, the read ends before the first
     * of the others. It always decodes one, so the next offset advances.
     *
     * @param matches receives a record and the JSON of its field, which is null if the field cannot be decoded
     */
    CompletableFuture<ReadResponse> narrow(
            ReadResponse read,
            Function<StoredRecord, ByteString> field,
            String header,
            BiPredicate<StoredRecord, @Nullable ByteString> matches) {
        List<ByteString> all = read.getRecordsList().stream()
                .map(record -> encoded(record, field.apply(record), header))
                .toList();
        return decode(all.stream().filter(content -> !content.isEmpty()).toList())
                .thenApplyAsync(
                        decoded -> {
                            Iterator<DecodedValue> results = decoded.iterator();
                            Iterator<ByteString> contents = all.iterator();
                            ReadResponse.Builder kept = read.toBuilder().clearRecords();
                            for (StoredRecord record : read.getRecordsList()) {
                                ByteString json = null;
                                if (!contents.next().isEmpty()) {
                                    if (!results.hasNext()) {
                                        return kept.setNextOffset(record.getOffset())
                                                .build();
                                    }
                                    DecodedValue result = results.next();
                                    json = result.hasError() ? null : result.getJsonBytes();
                                }
                                if (matches.test(record, json)) {
                                    kept.addRecords(record);
                                }
                            }
                            return kept.build();
                        },
                        calls);
    }

    /** A registry that is unavailable fails the read, because the search would otherwise miss records without saying so. */
    private CompletableFuture<List<DecodedValue>> decode(List<ByteString> encoded) {
        if (encoded.isEmpty()) {
            return CompletableFuture.completedFuture(List.of());
        }
        return decoder.decodeValues(
                        caller,
                        DecodeValuesRequest.newBuilder().addAllValues(encoded).build())
                .thenApply(DecodeValuesResponse::getValuesList)
                .exceptionally(failure -> {
                    Error error = BrokerException.errorOf(failure);
                    if (error.getReason() != ErrorReason.ERROR_REASON_SCHEMA_TOPIC_NOT_CHOSEN) {
                        throw new BrokerException(error);
                    }
                    // The cluster has no registry of its own, so nothing can be decoded.
                    return Collections.nCopies(
                            encoded.size(),
                            DecodedValue.newBuilder().setError(error).build());
                });
    }

    /** Returns what the registry decodes, or nothing. No schema has the id 0, so a small 64-bit integer is not taken for an encoded value. */
    private static ByteString encoded(StoredRecord record, ByteString content, String header) {
        for (RecordHeader one : record.getHeadersList().reversed()) {
            if (one.getKey().equals(header) && one.hasValue()) {
                return one.getValue().concat(content);
            }
        }
        SchemaRef named = SchemaRef.read(content);
        return named != null && named.id() > 0 ? content : ByteString.EMPTY;
    }
}
