// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.cli.Subcommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "discover",
        description = {
            "Find a pod's rack and external address.",
            "The command asks Kubernetes' API server, and writes each answer to a file: rack, host, and NAME-port for each port of the service. It waits until"
                    + " a load balancer has an address. It runs in the init container of the Helm chart."
        },
        footer = "  varve kubernetes discover /run/varve --service events-1-external")
final class DiscoverCommand extends Subcommand {
    private static final long POLL_NANOS = 2_000_000_000L;

    @Parameters(paramLabel = "DIRECTORY", description = "The directory for the files.")
    private Path directory = Path.of("");

    @Option(names = "--machine", paramLabel = "NAME", description = "The Kubernetes node on which this pod runs.")
    private @Nullable String machineName;

    @Option(names = "--rack-label", paramLabel = "LABEL", description = "Take the rack from this label of the machine.")
    private @Nullable String rackLabel;

    @Option(
            names = "--machine-address",
            paramLabel = "TYPE",
            description = "Take the host from the machine's address of this type, such as ExternalIP.")
    private @Nullable String addressType;

    @Option(
            names = "--service",
            paramLabel = "NAME",
            description =
                    "Take the ports from this service in the pod's namespace, and also the host if it is a load balancer.")
    private @Nullable String serviceName;

    @Override
    public Integer call() throws IOException, InterruptedException {
        if ((machineName != null) != (rackLabel != null || addressType != null)) {
            throw CommandFailure.usage(
                    "--machine belongs together with --rack-label or --machine-address",
                    "name the Kubernetes node with --machine, and what to read from it with one of the other two");
        }
        if (machineName == null && serviceName == null) {
            throw CommandFailure.usage("there is nothing to discover", "give --service, --machine or both");
        }
        Map<String, String> values = await(KubernetesApi.inPod(console()));
        Files.createDirectories(directory);
        for (Map.Entry<String, String> value : values.entrySet()) {
            Files.writeString(directory.resolve(value.getKey()), value.getValue() + "\n");
            println(value.getKey() + ": " + value.getValue());
        }
        return ExitStatus.OK.code();
    }

    private Map<String, String> await(KubernetesApi api) throws InterruptedException {
        String reason = "";
        while (true) {
            try {
                return discover(api);
            } catch (CommandFailure failure) {
                if (failure.status() != ExitStatus.UNAVAILABLE) {
                    throw failure;
                }
                if (!failure.message().equals(reason)) {
                    reason = failure.message();
                    println("waiting: " + reason);
                }
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    private Map<String, String> discover(KubernetesApi api) throws InterruptedException {
        Map<String, String> values = new TreeMap<>();
        if (serviceName != null) {
            values.putAll(Discovery.serviceAddress(api.service(serviceName)));
        }
        if (machineName != null) {
            JsonNode machine = api.machine(machineName);
            if (rackLabel != null) {
                values.put("rack", Discovery.rack(machine, rackLabel));
            }
            if (addressType != null) {
                values.put("host", Discovery.machineAddress(machine, addressType));
            }
        }
        return values;
    }
}
