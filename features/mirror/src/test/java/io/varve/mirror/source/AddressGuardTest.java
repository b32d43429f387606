// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.netty.util.NetUtil;
import io.varve.transport.IpNetwork;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The guard is a function of bytes. Nothing here opens a socket or resolves a name. */
class AddressGuardTest {
    @ParameterizedTest
    @CsvSource({
        "0.0.0.0, wildcard",
        "0.1.2.3, wildcard",
        "::, wildcard",
        "::a9fe:a9fe, wildcard",
        "169.254.169.254, link-local",
        "169.254.0.1, link-local",
        "fe80::1, link-local",
        "febf::1, link-local",
        "64:ff9b::a9fe:a9fe, link-local",
        "fd00:ec2::254, metadata",
        "fd20:ce::254, metadata",
        "168.63.129.16, metadata",
        "100.100.100.200, metadata",
        "192.0.0.192, metadata",
        "224.0.0.1, multicast",
        "255.255.255.255, broadcast",
        "ff02::1, multicast"
    })
    void shouldRefuseSpecialAddressesWhateverIsAllowed(String address, String kind) {
        assertThat(refusal(bytes(address), true, "0.0.0.0/0", "::/0").orElseThrow())
                .contains(kind);
        assertThat(refusal(mapped(address), true).orElseThrow()).contains(kind);
    }

    @ParameterizedTest
    @ValueSource(strings = {"127.0.0.1", "127.255.0.9", "::1"})
    void shouldAcceptLoopbackOnlyForASourceOnLoopback(String address) {
        assertThat(refusal(bytes(address), false, address).orElseThrow()).contains("loopback");
        assertThat(refusal(mapped(address), false).orElseThrow()).contains("loopback");
        assertThat(refusal(mapped(address), true)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "10.1.2.3",
                "192.0.2.7",
                "169.253.255.255",
                "169.255.0.0",
                "128.0.0.1",
                "100.100.100.201",
                "2001:db8::1",
                "fd00:1::1"
            })
    void shouldAcceptOrdinaryAddresses(String address) {
        assertThat(refusal(bytes(address), false)).isEmpty();
    }

    @Test
    void shouldAcceptOnlyAllowedNetworksIfThereAreAny() {
        String[] allowed = {"10.16.0.0/12", "2001:db8::/33", "192.0.2.7"};
        for (String inside : List.of("10.16.0.0", "10.31.255.255", "2001:db8:7fff::1", "192.0.2.7")) {
            assertThat(refusal(mapped(inside), false, allowed)).as(inside).isEmpty();
        }
        for (String outside : List.of("10.15.255.255", "10.32.0.0", "2001:db8:8000::1", "192.0.2.6", "127.0.0.1")) {
            assertThat(refusal(bytes(outside), true, allowed).orElseThrow()).contains("allowed.networks");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"kafka.invalid", "10.0.0.0/33", "10.0.0.0/-1", "10.0.0.0/", "10.0.0/8", "::/129", "10.0.0.0/8/8"
            })
    void shouldRefuseWhatIsNotANetwork(String text) {
        assertThatIllegalArgumentException().isThrownBy(() -> IpNetwork.parse(text));
    }

    private static Optional<String> refusal(byte[] address, boolean bootstrapIsLoopback, String... allowed) {
        return AddressGuard.refusal(
                address,
                bootstrapIsLoopback,
                Stream.of(allowed).map(IpNetwork::parse).toList());
    }

    private static byte[] bytes(String address) {
        return NetUtil.createByteArrayFromIpAddressString(address);
    }

    private static byte[] mapped(String address) {
        byte[] b = bytes(address);
        return b.length == 4 ? new byte[] {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, -1, -1, b[0], b[1], b[2], b[3]} : b;
    }
}
