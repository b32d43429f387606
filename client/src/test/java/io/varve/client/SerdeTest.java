// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.errors.SerializationException;
import java.util.HexFormat;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SerdeTest {
    private final Serde<String> strings = Serde.string();

    @ParameterizedTest
    @ValueSource(strings = {"", "why?", "h\u00e9 \u20ac \ud83d\ude00?", "a real \ufffd"})
    void shouldKeepValidText(String text) {
        assertThat(strings.serialize("t", text)).isEqualTo(text.getBytes(UTF_8));
        assertThat(strings.deserialize("t", text.getBytes(UTF_8))).isEqualTo(text);
    }

    @ParameterizedTest
    @ValueSource(strings = {"6162ff", "6162e282", "6162c0af", "6162eda080", "c3a9e9efbfbd"})
    void shouldRefuseBytesThatAreNotUtf8(String hex) {
        assertThatThrownBy(() -> strings.deserialize("t", HexFormat.of().parseHex(hex)))
                .isInstanceOf(SerializationException.class)
                .hasMessageContainingAll("topic t", "at byte 2");
    }

    @ParameterizedTest
    @ValueSource(strings = {"ab\ud83d", "ab\ude00c", "\ud83d\ude00\ud83d\ud83d\ude00"})
    void shouldRefuseHalfOfASurrogatePair(String text) {
        assertThatThrownBy(() -> strings.serialize("t", text))
                .isInstanceOf(SerializationException.class)
                .hasMessageContainingAll("topic t", "at index 2");
    }
}
