// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import com.google.protobuf.ByteString;
import io.varve.broker.error.BrokerException;
import io.varve.broker.schema.SchemaRef;
import io.varve.broker.schema.ValueDecoder;
import io.varve.broker.security.Caller;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.ReadResponse;
import io.varve.proto.v1.RecordFilter;
import io.varve.proto.v1.RecordHeader;
import io.varve.proto.v1.StoredRecord;
import java.text.Normalizer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Selects the records of a unary read by its {@code key} and {@code filter}. The leader applies it, and a forwarding node
 * applies it again, because only that node searches decoded text and charges the caller's quota. <i>Immutable.</i>
 */
final class ReadFilter {
    private static final int CHARACTERS_MAX = 1024;

    private final ReadRequest request;
    private final Predicate<ByteString> key;
    private final Predicate<ByteString> value;
    private final Predicate<ByteString> header;
    private final Predicate<ByteString> decodedKey;
    private final Predicate<ByteString> decodedValue;
    private final boolean searchesDecodedKeys;
    private final boolean searchesDecodedValues;

    /** @throws BrokerException if a text is too long */
    ReadFilter(ReadRequest request) {
        RecordFilter filter = request.getFilter();
        this.request = request;
        this.key = contains("key", filter.getKeyContains(), filter.getMatchCase());
        this.value = contains("value", filter.getValueContains(), filter.getMatchCase());
        this.header = contains("header", filter.getHeaderContains(), filter.getMatchCase());
        this.decodedKey = orCompacted(key, "key", filter.getKeyContains(), filter.getMatchCase());
        this.decodedValue = orCompacted(value, "value", filter.getValueContains(), filter.getMatchCase());
        this.searchesDecodedKeys = filter.getMatchDecoded()
                && (request.hasKey() || !filter.getKeyContains().isEmpty());
        this.searchesDecodedValues =
                filter.getMatchDecoded() && !filter.getValueContains().isEmpty();
    }

    /** Decoded JSON has no space after a field's name, but a text that was copied from formatted JSON has one. */
    private static Predicate<ByteString> orCompacted(
            Predicate<ByteString> asTyped, String field, String text, boolean matchCase) {
        String compacted = text.replace("\": ", "\":");
        return compacted.equals(text) ? asTyped : asTyped.or(contains(field, compacted, matchCase));
    }

    private static Predicate<ByteString> contains(String field, String text, boolean matchCase) {
        if (text.isEmpty()) {
            return bytes -> true;
        }
        int characters = text.codePointCount(0, text.length());
        if (characters > CHARACTERS_MAX) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    "the " + field + " filter has " + characters + " characters, but the limit is " + CHARACTERS_MAX
                            + "; search for a shorter text");
        }
        // An accent may be stored as part of its letter or after it.
        return Stream.of(
                        text,
                        Normalizer.normalize(text, Normalizer.Form.NFC),
                        Normalizer.normalize(text, Normalizer.Form.NFD))
                .distinct()
                .map(spelling -> new TextSearch(spelling, matchCase))
                .<Predicate<ByteString>>map(search -> bytes -> search.isIn(bytes.asReadOnlyByteBuffer()))
                .reduce(Predicate::or)
                .orElseThrow();
    }

    /** The serving node searches decoded text alone, because only it knows the caller, and so the schemas that it may read. */
    ReadRequest forLeader() {
        return searchesDecodedKeys || searchesDecodedValues
                ? request.toBuilder().clearKey().clearFilter().build()
                : request;
    }

    /**
     * Charges the caller's quota for all that was read, and keeps the matching records. The future completes on this thread or
     * on {@code calls}.
     */
    CompletableFuture<ReadResponse> apply(ReadResponse read, Caller caller, ValueDecoder decoder, Executor calls) {
        ReadResponse.Builder answer = read.toBuilder();
        if (read.getScannedBytes() == 0) { // Otherwise the leader has reported them.
            answer.setScannedRecords(read.getRecordsCount()).setScannedBytes(read.getSerializedSize());
        }
        answer.setThrottleMs(caller.consumed(answer.getScannedBytes()));
        caller.activity().in(request.getTopic()).consumed(answer.getScannedBytes());
        if (request.hasKey() || request.hasFilter()) {
            answer.clearRecords()
                    .addAllRecords(read.getRecordsList().stream()
                            .filter(this::mayMatch)
                            .toList());
        }
        var search = new DecodedSearch(caller, decoder, calls);
        CompletableFuture<ReadResponse> matches = CompletableFuture.completedFuture(answer.build());
        if (searchesDecodedKeys) {
            matches = matches.thenCompose(
                    left -> search.narrow(left, StoredRecord::getKey, SchemaRef.KEY_HEADER, this::matchesKey));
        }
        if (searchesDecodedValues) {
            matches = matches.thenCompose(
                    left -> search.narrow(left, StoredRecord::getValue, SchemaRef.VALUE_HEADER, this::matchesValue));
        }
        return matches.thenApply(found -> found.getNextOffset() == read.getNextOffset() ? found : recount(found, read));
    }

    /** The next read scans the records that this one had no time or room to decode. */
    private static ReadResponse recount(ReadResponse found, ReadResponse read) {
        long scanned = read.getRecordsList().stream()
                .filter(record -> record.getOffset() < found.getNextOffset())
                .count();
        return found.toBuilder().setScannedRecords((int) scanned).build();
    }

    /** Checks the conditions that need no decoding. */
    private boolean mayMatch(StoredRecord record) {
        return (searchesDecodedKeys || matchesKey(record, null))
                && matchesHeaders(record)
                && (searchesDecodedValues || matchesValue(record, null));
    }

    private boolean matchesKey(StoredRecord record, @Nullable ByteString json) {
        ByteString wanted = request.getKey();
        boolean isEqual =
                !request.hasKey() || (record.hasKey() && wanted.equals(record.getKey())) || wanted.equals(json);
        return isEqual && ((json != null && decodedKey.test(json)) || key.test(record.getKey()));
    }

    private boolean matchesValue(StoredRecord record, @Nullable ByteString json) {
        return (json != null && decodedValue.test(json)) || value.test(record.getValue());
    }

    private boolean matchesHeaders(StoredRecord record) {
        return request.getFilter().getHeaderContains().isEmpty()
                || record.getHeadersList().stream().map(ReadFilter::text).anyMatch(header);
    }

    private static ByteString text(RecordHeader header) {
        return header.hasValue()
                ? ByteString.copyFromUtf8(header.getKey() + "=").concat(header.getValue())
                : header.getKeyBytes();
    }
}
