// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.audit;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OutputsTest {
    @ParameterizedTest
    @CsvSource({
        "native, 0;1;1, is a duplicate",
        "native, 1, 1 outputs were lost",
        "native, 0;1;2, never sent",
        "spring, 0;aborted, belongs to an aborted transaction",
        "streams, 0 1;1 2, should end with 1",
        "bank, 0 7, should end with"
    })
    void shouldFindWrongOutputsOfTwoInputs(String workload, String values, String problem) {
        Outputs outputs = new Outputs(workload);
        assertThatThrownBy(() -> {
                    List.of(values.split(";"))
                            .forEach(value -> outputs.add(new ConsumerRecord<>("output", 0, 0, "0", value)));
                    outputs.requireComplete(2);
                })
                .hasMessageContaining(problem);
    }
}
