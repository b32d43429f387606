// SPDX-License-Identifier: Apache-2.0
package io.varve.proto;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SecretFileTest {

    @TempDir
    private Path directory;

    @ParameterizedTest
    @CsvSource({"UTF-8, false", "UTF-8, true", "UTF-16LE, true", "UTF-16BE, true"})
    void shouldReadTheSameHoweverItWasSaved(String encoding, boolean withMark) throws IOException {
        for (String end : List.of("", "\n", "\r\nmore\r\n")) {
            Path file = Files.writeString(
                    directory.resolve("pw"),
                    (withMark ? "\ufeff" : "") + "grüß dich " + end,
                    Charset.forName(encoding));
            assertThat(SecretFile.firstLine(file)).isEqualTo("grüß dich ");
        }
    }

    @Test
    void shouldNameTheCauseAndNothingOfTheSecret() throws IOException {
        Path file = Files.writeString(directory.resolve("pw"), "grüß", StandardCharsets.ISO_8859_1);
        assertThatThrownBy(() -> SecretFile.firstLine(file)).hasMessage(file + " is neither UTF-8 nor UTF-16");
    }
}
