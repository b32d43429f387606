// SPDX-License-Identifier: Apache-2.0
package io.varve.node.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.Console;
import io.varve.proto.v1.DecodeValuesResponse;
import io.varve.proto.v1.ProduceServiceGrpc;
import io.varve.proto.v1.TopicServiceGrpc;
import java.util.List;
import org.junit.jupiter.api.Test;

class ConsoleCallsTest {
    @Test
    void shouldOfferOnlyMethodsThatDeclareIt() {
        assertThat(ConsoleCalls.kind(TopicServiceGrpc.getListTopicsMethod())).isEqualTo(Console.CONSOLE_QUERY);
        assertThat(ConsoleCalls.kind(TopicServiceGrpc.getDeleteTopicsMethod())).isEqualTo(Console.CONSOLE_ACTION);
        assertThat(ConsoleCalls.kind(TopicServiceGrpc.getDeleteRecordsMethod())).isEqualTo(Console.CONSOLE_NONE);
        assertThat(ConsoleCalls.kind(ProduceServiceGrpc.getProduceMethod())).isEqualTo(Console.CONSOLE_NONE);
    }

    @Test
    void shouldRefuseAHugeDecodedValueAndEndTheListAtTheLimit() {
        var all = DecodeValuesResponse.newBuilder();
        List.of(2_000_000, 600_000, 600_000, 1)
                .forEach(length -> all.addValuesBuilder().setJson("1".repeat(length)));

        DecodeValuesResponse kept = ConsoleCalls.bounded(all.build());

        assertThat(kept.getValuesList())
                .extracting(value -> value.getJson().length())
                .containsExactly(0, 600_000);
        assertThat(kept.getValues(0).getError().getMessage()).contains("2000000", "1048576");
    }
}
