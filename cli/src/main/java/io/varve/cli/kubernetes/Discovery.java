// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Reads a node's rack and external address from Kubernetes' objects. A {@link CommandFailure} with the status UNAVAILABLE
 * means that the answer may still come. Stateless.
 */
final class Discovery {
    private Discovery() {}

    /** A node without a rack would make the whole cluster count as one rack, so a missing label is an error. */
    static String rack(JsonNode machine, String label) {
        String rack = machine.at("/metadata/labels").path(label).asText();
        if (rack.isEmpty()) {
            throw new CommandFailure(
                    ExitStatus.CONFLICT,
                    "RACK_LABEL_MISSING",
                    "the Kubernetes node %s has no label %s".formatted(nameOf(machine), label),
                    "run kubectl label node %s %s=ZONE, or change the chart's value rack.label"
                            .formatted(nameOf(machine), label));
        }
        return rack;
    }

    static String machineAddress(JsonNode machine, String type) {
        JsonNode addresses = machine.at("/status/addresses");
        List<String> types =
                addresses.findValuesAsText("type").stream().distinct().toList();
        return addresses
                .valueStream()
                .filter(address -> address.path("type").asText().equalsIgnoreCase(type))
                .map(address -> address.path("address").asText())
                .findFirst()
                .orElseThrow(() -> new CommandFailure(
                        ExitStatus.CONFLICT,
                        "MACHINE_ADDRESS_MISSING",
                        "the Kubernetes node %s has no address of type %s; it has %s"
                                .formatted(nameOf(machine), type, types.isEmpty() ? "none" : String.join(", ", types)),
                        "change the chart's value external.machineAddress, or set external.hosts"));
    }

    /** Returns NAME-port for each port that clients outside connect to, and the host of a load balancer. */
    static Map<String, String> serviceAddress(JsonNode service) {
        boolean isBalanced = service.at("/spec/type").asText().equals("LoadBalancer");
        Map<String, String> values = new TreeMap<>();
        for (JsonNode port : service.at("/spec/ports")) {
            JsonNode number = port.path(isBalanced ? "port" : "nodePort");
            if (!number.isInt()) {
                throw new CommandFailure(
                        ExitStatus.CONFLICT,
                        "SERVICE_NOT_EXTERNAL",
                        "the service %s has the type %s, which clients outside Kubernetes cannot reach"
                                .formatted(
                                        nameOf(service),
                                        service.at("/spec/type").asText()),
                        "give it the type LoadBalancer or NodePort");
            }
            values.put(port.path("name").asText() + "-port", number.asText());
        }
        if (isBalanced) {
            values.put(
                    "host",
                    balancerHost(service)
                            .orElseThrow(() -> new CommandFailure(
                                    ExitStatus.UNAVAILABLE,
                                    "LOAD_BALANCER_PENDING",
                                    "the load balancer of %1$s has no address yet; see kubectl describe service %1$s"
                                            .formatted(nameOf(service)),
                                    "")));
        }
        return values;
    }

    /** A host name is preferred, because it outlasts the balancer's addresses and a wildcard certificate can cover it. */
    private static Optional<String> balancerHost(JsonNode service) {
        return Stream.of("hostname", "ip")
                .flatMap(field -> service.at("/status/loadBalancer/ingress").findValuesAsText(field).stream())
                .filter(host -> !host.isEmpty())
                .findFirst();
    }

    private static String nameOf(JsonNode object) {
        return object.at("/metadata/name").asText();
    }
}
