// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.schema;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FieldTypesTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"fields":[{"name":"a","type":["null","long"]},{"name":"b","type":"string"}]}        | null number
            {"fields":[{"name":"a","type":{"type":"bytes","logicalType":"decimal"}}]}            | number
            {"properties":{"a":{"anyOf":[{"type":"boolean"},{"type":"null"}]}}}                  | boolean null
            {"properties":{"a":{"$ref":"#/$defs/n"}},"$defs":{"n":{"type":"integer"}}}           | number
            {"properties":{"a":{"oneOf":[{"$ref":"#/properties/a"},{"type":"string"}]}}}         | string
            """)
    void shouldFindTheTypesOfAFieldInAvroAndJsonSchema(String schema, String types) throws IOException {
        assertThat(FieldTypes.of(new ObjectMapper().readTree(schema), "a")).containsExactlyInAnyOrder(types.split(" "));
        assertThat(FieldTypes.of(new ObjectMapper().readTree(schema), "unknown"))
                .isEmpty();
    }
}
