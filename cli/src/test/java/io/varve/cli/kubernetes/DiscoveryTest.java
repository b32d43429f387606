// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Test;

class DiscoveryTest {
    private static final String MACHINE = """
            {'metadata': {'name': 'm', 'labels': {'topology.kubernetes.io/zone': 'west-1a'}},
             'status': {'addresses': [{'type': 'InternalIP', 'address': '10.0.0.1'}, {'type': 'ExternalIP', 'address': '192.0.2.1'}]}}
            """;

    @Test
    void shouldTakeTheRackFromALabelThatMustExist() throws IOException {
        assertThat(Discovery.rack(json(MACHINE), "topology.kubernetes.io/zone")).isEqualTo("west-1a");
        assertThatThrownBy(() -> Discovery.rack(json(MACHINE), "rack"))
                .hasMessage("the Kubernetes node m has no label rack");
    }

    @Test
    void shouldNeverSubstituteAnotherTypeOfAddress() throws IOException {
        assertThat(Discovery.machineAddress(json(MACHINE), "ExternalIP")).isEqualTo("192.0.2.1");
        assertThatThrownBy(() -> Discovery.machineAddress(json(MACHINE), "ExternalDNS"))
                .hasMessage("the Kubernetes node m has no address of type ExternalDNS; it has InternalIP, ExternalIP");
    }

    @Test
    void shouldUseTheNodePortsOnlyWithoutALoadBalancer() throws IOException {
        assertThat(Discovery.serviceAddress(service("NodePort", ""))).isEqualTo(Map.of("kafka-port", "31000"));
        assertThat(Discovery.serviceAddress(service("LoadBalancer", "{'ip': '192.0.2.7'}")))
                .isEqualTo(Map.of("kafka-port", "9092", "host", "192.0.2.7"));
    }

    @Test
    void shouldPreferTheNameOfALoadBalancerToItsAddress() throws IOException {
        assertThat(Discovery.serviceAddress(service("LoadBalancer", "{'ip': '192.0.2.7'}, {'hostname': 'lb.example'}")))
                .containsEntry("host", "lb.example");
    }

    @Test
    void shouldWaitForALoadBalancerButNotForAnInternalService() {
        assertThatThrownBy(() -> Discovery.serviceAddress(service("LoadBalancer", "")))
                .isInstanceOfSatisfying(
                        CommandFailure.class,
                        failure -> assertThat(failure.status()).isEqualTo(ExitStatus.UNAVAILABLE));
        assertThatThrownBy(
                        () -> Discovery.serviceAddress(json("{'spec': {'type': 'ClusterIP', 'ports': [{'port': 1}]}}")))
                .isInstanceOfSatisfying(
                        CommandFailure.class,
                        failure -> assertThat(failure.status()).isEqualTo(ExitStatus.CONFLICT));
    }

    private static JsonNode service(String type, String ingress) throws IOException {
        return json("""
                {'metadata': {'name': 's'}, 'status': {'loadBalancer': {'ingress': [%s]}},
                 'spec': {'type': '%s', 'ports': [{'name': 'kafka', 'port': 9092, 'nodePort': 31000}]}}
                """.formatted(ingress, type));
    }

    private static JsonNode json(String text) throws IOException {
        return new ObjectMapper().readTree(text.replace('\'', '"'));
    }
}
