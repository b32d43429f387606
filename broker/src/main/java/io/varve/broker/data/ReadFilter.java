// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import com.google.protobuf.ByteString;
import io.varve.broker.error.BrokerException;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.ReadResponse;
import io.varve.proto.v1.RecordFilter;
import io.varve.proto.v1.RecordHeader;
import io.varve.proto.v1.StoredRecord;
import java.text.Normalizer;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Selects the records of a unary read by its {@code key} and {@code filter}. The leader applies it, and a forwarding node
 * applies it again, because a leader of an earlier release ignores {@code filter}. <i>Immutable.</i>
 */
final class ReadFilter {
    private static final int CHARACTERS_MAX = 1024;

    private final ReadRequest request;
    private final Predicate<ByteString> key;
    private final Predicate<ByteString> value;
    private final Predicate<ByteString> header;

    /** @throws BrokerException if a text is too long */
    ReadFilter(ReadRequest request) {
        RecordFilter filter = request.getFilter();
        this.request = request;
        this.key = contains("key", filter.getKeyContains(), filter.getMatchCase());
        this.value = contains("value", filter.getValueContains(), filter.getMatchCase());
        this.header = contains("header", filter.getHeaderContains(), filter.getMatchCase());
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
        List<TextSearch> spellings = Stream.of(
                        text,
                        Normalizer.normalize(text, Normalizer.Form.NFC),
                        Normalizer.normalize(text, Normalizer.Form.NFD))
                .distinct()
                .map(spelling -> new TextSearch(spelling, matchCase))
                .toList();
        return bytes -> spellings.stream().anyMatch(spelling -> spelling.isIn(bytes.asReadOnlyByteBuffer()));
    }

    /** Keeps the matching records, and reports how much was scanned unless the leader already has. */
    ReadResponse.Builder apply(ReadResponse read) {
        ReadResponse.Builder answer = read.toBuilder();
        if (read.getScannedBytes() == 0) {
            answer.setScannedRecords(read.getRecordsCount()).setScannedBytes(read.getSerializedSize());
        }
        if (request.hasKey() || request.hasFilter()) {
            answer.clearRecords()
                    .addAllRecords(
                            read.getRecordsList().stream().filter(this::matches).toList());
        }
        return answer;
    }

    private boolean matches(StoredRecord record) {
        if (request.hasKey() && !(record.hasKey() && record.getKey().equals(request.getKey()))) {
            return false;
        }
        return key.test(record.getKey()) && matchesHeaders(record) && value.test(record.getValue());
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
