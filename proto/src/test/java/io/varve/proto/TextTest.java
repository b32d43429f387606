// SPDX-License-Identifier: Apache-2.0
package io.varve.proto;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.io.IOException;
import java.nio.charset.Charset;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TextTest {
    private static final String CITIES = "Kielce\r\nŁódź\r\n";

    @Test
    void shouldDropTheMarksOfConcatenatedFilesButNoneWithinALine() {
        assertThat(Text.decode("\ufeffŁódź\n\ufeffa\ufeffb".getBytes(UTF_8), UTF_8))
                .isEqualTo("Łódź\na\ufeffb");
    }

    @ParameterizedTest
    @CsvSource({
        "windows-1250, line 2 has an invalid byte",
        "UTF-16, line 1 has an invalid byte",
        "x-UTF-16LE-BOM, line 1 has an invalid byte"
    })
    void shouldReadAnotherEncodingOnlyWhenItIsNamed(String encoding, String cause) throws IOException {
        byte[] bytes = CITIES.getBytes(encoding);

        assertThat(Text.decode(bytes, Charset.forName(encoding))).isEqualTo(CITIES);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Text.decode(bytes, UTF_8))
                .withMessage("is not UTF-8 text (" + cause + ")");
    }

    @Test
    void shouldRefuseUtf16ThatIsAlsoValidUtf8() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Text.decode("Kielce".getBytes("UTF-16LE"), UTF_8))
                .withMessage("is not UTF-8 text (line 1 has a NUL character)");
    }
}
