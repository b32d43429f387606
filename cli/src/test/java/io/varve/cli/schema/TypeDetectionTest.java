// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TypeDetectionTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "A.AVSC|{\"type\":\"string\"}|AVRO",
                "a.json|/* c */ {\"type\":\"record\"}|AVRO",
                "a.json|{\"type\":\"object\",\"title\":\"message A {\"}|JSON",
                "a.txt|message A {}|PROTOBUF"
            })
    void shouldDetectTheTypeByExtensionOrContent(String file, String text, String type) {
        assertThat(SchemaCommand.word(TypeDetection.of(file, text))).isEqualTo(type);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {"{\"type\":\"string\"}|cannot tell", "{\"schema\":\"{}\"}|REST API", "{\"type\",}|line 1, column 8"
            })
    void shouldNotGuess(String text, String message) {
        assertThatThrownBy(() -> TypeDetection.of("a.json", text)).hasMessageContaining(message);
    }
}
