// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.varve.client.ProducerRecord;
import io.varve.proto.v1.EncodedValue;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class RecordEncoderTest {
    private final List<Integer> calls = new ArrayList<>();
    private final List<String> sent = new ArrayList<>();
    private final RecordEncoder encoder = new RecordEncoder(
            null,
            values -> {
                calls.add(values.size());
                return () -> values.stream()
                        .map(value -> length(value.toStringUtf8()))
                        .toList();
            },
            true);

    @Test
    void shouldSendWhatPrecedesAnInvalidLineAndNothingAfterIt() {
        add("{}", "\r", "bad", "{}");

        assertThatThrownBy(encoder::flush).hasMessage("line 3 of in: the value was refused: no field");
        encoder.flush();
        assertThat(sent).containsExactly("2");
    }

    @Test
    void shouldDiscardTheBatchThatIsBeingEncodedWhenAnEarlierLineIsInvalid() {
        String large = "a".repeat(600_000);

        assertThatThrownBy(() -> add(large, "bad", large, large)).hasMessageStartingWith("line 2 of in");
        encoder.flush();

        assertThat(calls).as("the third line was on its way").containsExactly(2, 1);
        assertThat(sent).containsExactly("600000");
    }

    @Test
    void shouldKeepACallWithinOneMebibyte() {
        add("a".repeat(500_000), "b".repeat(500_001), "c".repeat(500_002));
        encoder.flush();

        assertThat(calls).containsExactly(2, 1);
        assertThat(sent).containsExactly("500000", "500001", "500002");
    }

    @Test
    void shouldHoldRecordsBackOnlyWhileMoreInputIsReady() throws IOException {
        InputStream input = encoder.flushingWhenIdle(new ByteArrayInputStream(new byte[1]));
        add("{}");

        assertThat(input.read(new byte[1])).isOne();
        assertThat(sent).isEmpty();
        assertThat(input.read(new byte[1])).isNegative();
        assertThat(sent).containsExactly("2");
    }

    private void add(String... lines) {
        for (int i = 0; i < lines.length; i++) {
            encoder.add(
                    ProducerRecord.of("t", lines[i].getBytes(UTF_8)),
                    i + 1,
                    "in",
                    record -> sent.add(new String(record.value(), UTF_8)));
        }
    }

    private static EncodedValue length(String json) {
        var result = EncodedValue.newBuilder().setValue(ByteString.copyFromUtf8("" + json.length()));
        if (json.equals("bad")) {
            result.getErrorBuilder().setMessage("no field");
        }
        return result.build();
    }
}
