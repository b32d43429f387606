// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

class LoopbackHostTest {
    @Test
    void shouldAcceptLoopbackAddressesAndNoNameThatResemblesOne() {
        Predicate<String> isLoopback = LoopbackHost::is;

        assertThat(isLoopback)
                .accepts("localhost", "127.0.0.1", "127.255.3.4", "::1", "[::1]", "0:0:0:0:0:0:0:1")
                .rejects("", "0.0.0.0", "::", "192.0.2.1", "127.0.0.999", "127.0.0.1.example", "localhost.example");
    }
}
