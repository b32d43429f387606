// SPDX-License-Identifier: Apache-2.0
package io.varve.node.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SameSiteTest {
    @ParameterizedTest
    @CsvSource(textBlock = """
        false, 127.0.0.1, localhost:7180,         ,                           ''
        false, 127.0.0.1, LocalHost:8000,         http://localhost:8000,      ''
        false, ::1,       [::1]:7180,             http://[::1]:7180,          ''
        false, 192.0.2.1, localhost:7180,         ,                           only from the node.s loopback
        false, 127.0.0.1, other.example:7180,     http://other.example:7180,  Host
        false, 127.0.0.1, 127.0.0.1.example:7180, ,                           Host
        false, 127.0.0.1, ,                       ,                           Host
        false, 127.0.0.1, localhost:7180,         http://localhost:3000,      Origin
        false, 127.0.0.1, localhost:7180,         null,                       Origin
        true,  192.0.2.1, log-1.example:7180,     https://log-1.example:7180, ''
        true,  192.0.2.1, log-1.example:7180,     http://log-1.example:7180,  Origin
        true,  192.0.2.1, other.example:7180,     ,                           certificate
        """)
    void shouldAnswerItsOwnPageOnly(boolean isSecure, String from, String host, String origin, String why)
            throws IOException {
        String refusal = new SameSite(isSecure ? "log-1.example"::equals : null, isSecure)
                .refusal(InetAddress.getByName(from), host, origin);

        assertThat(refusal).matches(why.isEmpty() ? "" : ".*" + why + ".*");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
        localhost:7280,     http://localhost:7280,     ''
        other.example:7280, http://other.example:7280, Host
        localhost:7280,     http://other.example,      Origin
        """)
    void shouldStillCheckHostAndOriginWhenAnyAddressMayConnect(String host, String origin, String why)
            throws IOException {
        String refusal = new SameSite(null, true).refusal(InetAddress.getByName("192.0.2.1"), host, origin);

        assertThat(refusal).matches(why.isEmpty() ? "" : ".*" + why + ".*");
    }
}
