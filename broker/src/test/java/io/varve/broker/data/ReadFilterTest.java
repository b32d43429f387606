// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.varve.broker.error.BrokerException;
import io.varve.broker.schema.ValueDecoder;
import io.varve.broker.security.Caller;
import io.varve.proto.v1.DecodeValuesResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.ReadResponse;
import io.varve.proto.v1.RecordFilter;
import io.varve.proto.v1.RecordHeader;
import io.varve.proto.v1.StoredRecord;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReadFilterTest {
    @ParameterizedTest
    @CsvSource({
        "an Order, ORDER, true, false",
        "Grüße, GRÜSSE, true, false",
        "STRASSE, straße, true, false",
        "οδός, ΟΔΌΣ, true, false",
        "İstanbul, istanbul, true, false",
        "5 \u212a, k, true, false",
        "no \\u0041, a, true, false",
        "日本語, 本, true, true",
        "cafe\u0301, café, true, true",
        "café, cafe\u0301, true, true",
        "Gr\\u00FCn, GRÜN, true, false",
        "Gr\\u00fcn, \\u00fc, true, true",
        "\\ud83d\\ude00, 😀, true, true",
        "a\\/b, a/b, true, true",
        "\\\\u00fc, ü, false, false",
        "\\uzzzz\\u00f\\, ü, false, false",
        "abc, a.c, false, false",
        "grun, grün, false, false"
    })
    void shouldFindTextHoweverItIsSpelled(String value, String text, boolean inAnyCase, boolean inThisCase) {
        assertThat(contains(copyFromUtf8(value), text, false)).isEqualTo(inAnyCase);
        assertThat(contains(copyFromUtf8(value), text, true)).isEqualTo(inThisCase);
    }

    @Test
    void shouldAgreeWithStringContainsOnRepetitiveAndMalformedBytes() {
        List<String> letters = List.of("61", "61", "61", "62", "e697a5", "f09f9880");
        List<String> noise = List.of("61", "61", "61", "62", "e697a5", "f09f9880", "e697", "ff", "e081a1", "c3");
        for (int seed = 0; seed < 5000; seed++) {
            Random random = new Random(seed);
            String text = draw(random, letters, 1 + random.nextInt(6)).toStringUtf8();
            ByteString value = draw(random, seed % 2 == 0 ? letters : noise, random.nextInt(60));

            assertThat(contains(value, text, random.nextBoolean()))
                    .as("seed %d", seed)
                    .isEqualTo(value.toStringUtf8().contains(text));
        }
    }

    @Test
    void shouldRequireEveryTextInItsOwnField() {
        var record = StoredRecord.newBuilder()
                .setKey(copyFromUtf8("order-1"))
                .addHeaders(RecordHeader.newBuilder().setKey("flag"))
                .addHeaders(RecordHeader.newBuilder().setKey("source").setValue(copyFromUtf8("web")));
        var filter = RecordFilter.newBuilder().setKeyContains("der");

        assertThat(List.of("", "flag", "web", "source=w"))
                .allMatch(text -> matches(record, filter.setHeaderContains(text)));
        assertThat(List.of("flag=", "order", "flagsource"))
                .noneMatch(text -> matches(record, filter.setHeaderContains(text)));
        assertThat(matches(record, filter.clear().setKeyContains("web"))).isFalse();
        assertThat(matches(record, filter.clear().setValueContains("null"))).isFalse();
        assertThat(matches(record.clear(), filter.clear())).isTrue();
    }

    @Test
    void shouldRefuseATextAboveTheLimit() {
        assertThat(contains(ByteString.EMPTY, "😀".repeat(1024), false)).isFalse();
        assertThatThrownBy(() -> contains(ByteString.EMPTY, "a".repeat(1025), false))
                .hasMessageContaining("the value filter has 1025 characters, but the limit is 1024");
    }

    @Test
    void shouldEndAReadBeforeTheFirstRecordThatTheRegistryLeftUndecoded() {
        ValueDecoder allButTheLast = (caller, values) -> {
            var response = DecodeValuesResponse.newBuilder();
            values.getValuesList().stream()
                    .skip(1)
                    .forEach(value -> response.addValuesBuilder().setJson("\"OPEN\""));
            return CompletableFuture.completedFuture(response.build());
        };
        var filter = RecordFilter.newBuilder()
                .setMatchDecoded(true)
                .setKeyContains("open")
                .setValueContains("open");

        ReadResponse found = apply(filter, encodedRecords(), allButTheLast);

        assertThat(found.getRecordsList()).extracting(StoredRecord::getOffset).containsExactly(0L, 2L);
        assertThat(found.getNextOffset()).isEqualTo(4);
        assertThat(found.getScannedRecords()).isEqualTo(2);
        assertThat(found.getScannedBytes()).isEqualTo(encodedRecords().getSerializedSize());
    }

    @Test
    void shouldFailWhileTheRegistryIsUnavailableButSearchTheBytesIfThereIsNone() {
        var filter = RecordFilter.newBuilder().setMatchDecoded(true).setValueContains("stored");
        ValueDecoder unavailable = failingWith(ErrorReason.ERROR_REASON_SCHEMA_REGISTRY_UNAVAILABLE);
        ValueDecoder none = failingWith(ErrorReason.ERROR_REASON_SCHEMA_TOPIC_NOT_CHOSEN);

        assertThatThrownBy(() -> apply(filter, encodedRecords(), unavailable)).hasMessageContaining("no registry");
        assertThat(apply(filter, encodedRecords(), none).getRecordsCount()).isEqualTo(4);
        assertThat(apply(filter.setMatchDecoded(false), encodedRecords(), unavailable)
                        .getRecordsCount())
                .isEqualTo(4);
    }

    private static ByteString draw(Random random, List<String> hex, int count) {
        return ByteString.fromHex(String.join(
                "", random.ints(count, 0, hex.size()).mapToObj(hex::get).toList()));
    }

    private static boolean contains(ByteString value, String text, boolean matchCase) {
        return matches(
                StoredRecord.newBuilder().setValue(value),
                RecordFilter.newBuilder().setValueContains(text).setMatchCase(matchCase));
    }

    private static boolean matches(StoredRecord.Builder record, RecordFilter.Builder filter) {
        ValueDecoder unused = (caller, values) -> {
            throw new AssertionError("the filter does not ask for decoding");
        };
        return apply(filter, ReadResponse.newBuilder().addRecords(record).build(), unused)
                        .getRecordsCount()
                == 1;
    }

    private static ReadResponse apply(RecordFilter.Builder filter, ReadResponse read, ValueDecoder decoder) {
        return new ReadFilter(ReadRequest.newBuilder().setFilter(filter).build())
                .apply(read, Caller.cluster(), decoder, Runnable::run)
                .join();
    }

    /** Records at the offsets 0, 2, 4 and 6, whose keys and values have a schema id and the text "stored". */
    private static ReadResponse encodedRecords() {
        ByteString content = ByteString.fromHex("0000000001").concat(copyFromUtf8("stored"));
        var read = ReadResponse.newBuilder().setNextOffset(8);
        for (int offset = 0; offset < 8; offset += 2) {
            read.addRecordsBuilder().setOffset(offset).setKey(content).setValue(content);
        }
        return read.build();
    }

    private static ValueDecoder failingWith(ErrorReason reason) {
        return (caller, values) -> CompletableFuture.failedFuture(new BrokerException(reason, "no registry"));
    }
}
