// SPDX-License-Identifier: Apache-2.0
package io.varve.it.container;

import com.fasterxml.jackson.databind.JsonNode;
import io.varve.it.process.Commands;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.slf4j.Logger;

/**
 * A second container network, in which the names of pods do not resolve. It stands in for load balancers and kube-proxy:
 * each service gets a {@link PortForwarder} in both networks. {@link ControlPlane#close} removes it. <i>Immutable.</i>
 */
final class OutsideNetwork {
    static final String DOMAIN = "outside.test";

    private final ControlPlane kubernetes;
    private final String name;

    OutsideNetwork(ControlPlane kubernetes) throws IOException {
        this.kubernetes = kubernetes;
        this.name = kubernetes.name() + "-outside";
        Commands.run(List.of("docker", "network", "create", "--label=" + kubernetes.name(), name));
    }

    /** Forwards the service's ports to the first pod that it selects, and returns the external address of each by its name. */
    Map<String, String> expose(String serviceName) throws IOException, InterruptedException {
        JsonNode service = kubernetes.get("services/" + serviceName);
        List<String> selector = service.at("/spec/selector")
                .propertyStream()
                .map(label -> label.getKey() + "%3D" + label.getValue().asText())
                .toList();
        JsonNode pod = kubernetes
                .get("pods?labelSelector=" + String.join(",", selector))
                .at("/items/0");
        boolean isBalanced = service.at("/spec/type").asText().equals("LoadBalancer");
        // The bootstrap service's node ports are reached through a machine without a pod.
        boolean isOfPod = service.at("/spec/selector").has("statefulset.kubernetes.io/pod-name");
        String host = (!isBalanced && isOfPod ? PodContainer.machineOf(pod) : serviceName) + "." + DOMAIN;
        List<String> create = container("create", kubernetes.name());
        String id = kubernetes.name() + "-" + serviceName;
        create.add("--name=" + id);
        create.addAll(List.of("--entrypoint=java", ContainerEngine.IMAGE, "-Xint", "-XX:+UseSerialGC"));
        create.add(PortForwarder.class.getName());
        Map<String, String> addresses = new HashMap<>();
        for (JsonNode port : service.at("/spec/ports")) {
            JsonNode target = pod.at("/spec/containers/0/ports")
                    .valueStream()
                    .filter(one -> one.get("name").equals(port.get("targetPort")))
                    .findFirst()
                    .orElseThrow();
            JsonNode number = port.get(isBalanced ? "port" : "nodePort");
            create.add(number + ":" + PodContainer.idOf(pod) + ":" + target.get("containerPort"));
            addresses.put(port.get("name").asText(), host + ":" + number);
        }
        Commands.run(create);
        Commands.run(List.of("docker", "network", "connect", "--alias=" + host, name, id));
        Commands.run(List.of("docker", "start", id));
        if (isBalanced) {
            Map<String, ?> balancer = Map.of("ingress", List.of(Map.of("hostname", host)));
            kubernetes.call(
                    "PATCH", "services/" + serviceName + "/status", Map.of("status", Map.of("loadBalancer", balancer)));
        }
        return addresses;
    }

    /** Runs a script in this network alone. It has the varve command, and the test classes with Kafka's client. */
    String run(Path ca, String script) throws IOException {
        List<String> run = container("run", name);
        run.addAll(
                List.of("--volume=" + ca + ":/ca.crt:ro", "--entrypoint=bash", ContainerEngine.IMAGE, "-ec", script));
        return Commands.run(run);
    }

    private List<String> container(String verb, String network) {
        List<String> command = new ArrayList<>(List.of("docker", verb, "--label=" + kubernetes.name()));
        command.addAll(List.of("--network=" + network, "--dns=127.0.0.1", "--no-healthcheck"));
        List<String> classPath = new ArrayList<>();
        for (Class<?> type : List.of(PortForwarder.class, KafkaProducer.class, Logger.class)) {
            Path source = Path.of(URI.create(
                    type.getProtectionDomain().getCodeSource().getLocation().toString()));
            String target = "/classes/" + source.getFileName();
            command.add("--volume=" + source + ":" + target + ":ro");
            classPath.add(target);
        }
        command.add("--env=CLASSPATH=" + String.join(":", classPath));
        return command;
    }
}
