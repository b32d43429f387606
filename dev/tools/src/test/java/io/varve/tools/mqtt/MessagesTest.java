// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.mqtt;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.tools.Ledger;
import java.nio.ByteBuffer;
import java.util.Collections;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MessagesTest {
    @ParameterizedTest
    @CsvSource({
        "YES, 0, 0, missing from the log",
        "NO, 1, 2, published although not due",
        "YES, 2, 2, duplicated in the log",
        "UNKNOWN, 1, 1, not delivered",
        "UNKNOWN, 0, 1, delivered but not in the log",
        "YES, 1, 3, delivered more than once"
    })
    void shouldFindEachFaultAndNoOther(Ledger.Due due, int records, int deliveries, String fault) {
        Messages messages = new Messages();
        Messages.Message message = messages.add(false, 2, 0, 0);
        message.due = due;
        for (int i = 0; i < deliveries; i++) {
            messages.delivered(i % Messages.GROUP, 2, ByteBuffer.wrap(message.payload()));
        }
        assertThatThrownBy(() -> messages.judge(Collections.nCopies(records, message.payload())))
                .hasMessageStartingWith("1 QoS 2 messages " + fault + ". Totals");
    }
}
