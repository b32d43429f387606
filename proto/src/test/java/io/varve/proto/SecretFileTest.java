// SPDX-License-Identifier: Apache-2.0
package io.varve.proto;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SecretFileTest {

    @TempDir
    private Path directory;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldReadTheSameHoweverItWasSaved(boolean withMark) throws IOException {
        for (String end : List.of("", "\n", "\r\nmore\r\n")) {
            Path file = Files.writeString(directory.resolve("pw"), (withMark ? "\ufeff" : "") + "grüß dich " + end);
            assertThat(SecretFile.firstLine(file)).isEqualTo("grüß dich ");
        }
    }

    @Test
    void shouldNameTheCauseAndNothingOfTheSecret() throws IOException {
        Path file = Files.writeString(directory.resolve("pw"), "grüß", StandardCharsets.ISO_8859_1);
        assertThatThrownBy(() -> SecretFile.firstLine(file))
                .hasMessage(file + " is not UTF-8 text (line 1 has an invalid byte); save it as UTF-8");
    }
}
