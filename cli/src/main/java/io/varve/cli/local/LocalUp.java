// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.local;

import static io.varve.cli.local.NodeAddresses.MAX_NODES;

import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.cli.Subcommand;
import io.varve.cli.TimeoutVariable;
import io.varve.cli.Units;
import io.varve.cli.profile.Profiles;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "up",
        description = {
            "Start a local cluster in the background and wait until it is ready.",
            "The command creates the cluster if it does not exist. It does not touch nodes that are running, so you can also use it to restart a node that was killed."
        },
        footer = {
            "  varve local up",
            "  # Add two nodes to the cluster.",
            "  varve local up --nodes 5",
            "  # Start a second cluster, with TLS and authentication.",
            "  varve local up --secure --dir /tmp/second --port-base 8171"
        })
final class LocalUp extends Subcommand {
    private static final int DEFAULT_NODES = 3;

    /** The default timeout allows for a busy machine. A node that fails ends the command immediately. */
    static final Duration LIMIT = Duration.ofMinutes(5);

    @Mixin
    private LocalCommand.DirectoryOption directory = new LocalCommand.DirectoryOption();

    @Option(
            names = "--nodes",
            paramLabel = "N",
            description = "The number of nodes, 1 to " + MAX_NODES
                    + ". In a new cluster, the first 1, 3 or 5 nodes are voters. A number above the current size adds nodes to an existing"
                    + " cluster (default: " + DEFAULT_NODES + ", or the current size).")
    private @Nullable Integer nodes;

    @Option(
            names = "--port-base",
            paramLabel = "PORT",
            description =
                    "The client port of the first node. That node uses the ports up to PORT+9, and PORT+1921 for Kafka clients. MQTT is at PORT+3 and, over"
                            + " WebSocket, PORT+4; with the default port, it is at 1883 and 8083. The schema registry is at PORT+5. Each further node adds 100 (default: "
                            + NodeAddresses.DEFAULT_PORT_BASE
                            + ", or the port that the cluster was created with).")
    private @Nullable Integer portBase;

    @Option(
            names = "--secure",
            description =
                    "Create the cluster with TLS and authentication, and save the administrator's credentials as a profile. Applies only to a new cluster.")
    private boolean secure;

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            converter = Units.Time.class,
            description =
                    "How long to wait for the nodes to be ready, such as 10m (default: 5m, or VARVE_TIMEOUT if that is longer).")
    private @Nullable Duration timeout;

    @Override
    public Integer call() throws IOException {
        NodeLauncher launcher = NodeLauncher.ofThisCommand();
        LocalDirectory local = directory.open();
        LocalState wanted = desiredState(local);
        PortCheck.of(wanted, local); // Fail before any file is created.
        local.create(1);
        LocalState up;
        try (FileChannel lock = local.lock();
                ServerSocket start = PortCheck.lockStart(wanted)) {
            // Read the state again, because another command may have started the cluster before the lock was taken.
            LocalState current = local.state()
                    .filter(state -> state.nodes().size() >= wanted.nodes().size())
                    .orElse(wanted);
            PortCheck.of(current, local);
            Optional<Path> former = Relocation.formerPath(local, current);
            if (former.isPresent()) {
                Relocation.adopt(local, current, former.get());
                note("this cluster was moved or copied from " + former.get()
                        + "; it now uses the files in this directory");
            }
            secure(local);
            up = new ClusterStart(current, local, launcher, console())
                    .run(TimeoutVariable.orAtLeast(LIMIT, timeout, console()));
        }
        printConnectionDetails(up, new LocalSecurity(local));
        return ExitStatus.OK.code();
    }

    private void printConnectionDetails(LocalState up, LocalSecurity security) throws IOException {
        Profiles profiles = new Profiles(console());
        println("console: " + (security.isOn() ? "https" : "http") + "://localhost:"
                + up.nodes().get(0).addresses().httpPort());
        String tls = security.isOn() ? "s" : "";
        printAddresses(up, OptionalListener.KAFKA, "Kafka clients: bootstrap.servers=", "%s", ",");
        printAddresses(up, OptionalListener.MQTT, "MQTT clients: ", "mqtt" + tls + "://%s", " ");
        printAddresses(up, OptionalListener.MQTT_WS, "MQTT over WebSocket: ", "ws" + tls + "://%s/mqtt", " ");
        printAddresses(
                up, OptionalListener.SCHEMAS, "schema registry: schema.registry.url=", "http" + tls + "://%s", ",");
        printAddresses(up, OptionalListener.HTTP_API, "HTTP API: ", "http" + tls + "://%s", " ");
        String own = security.isOn() ? security.saveProfile(profiles, up.bootstrap()) : "";
        if (security.isOn()) {
            println("the credentials are in the profile " + own
                    + (directory.isDefault() ? ", which commands use automatically here; elsewhere" : "")
                    + ": export VARVE_PROFILE=" + own);
        } else if (!directory.isDefault() || up.nodes().get(0).portBase() != NodeAddresses.DEFAULT_PORT_BASE) {
            println("for other commands: export VARVE_BOOTSTRAP=" + up.bootstrap());
        }
        profiles.inUse()
                .filter(name -> !name.equals(own))
                .ifPresent(name -> note("commands connect to the cluster of the profile " + name
                        + ", not to this one, until you run varve profile use --none"));
    }

    /** Prints the addresses of the nodes that have this listener, if any has. */
    private void printAddresses(
            LocalState up, OptionalListener listener, String label, String format, String separator) {
        List<String> addresses = up.nodes().stream()
                .flatMap(node -> node.address(listener).stream())
                .map(format::formatted)
                .toList();
        if (!addresses.isEmpty()) {
            println(label + String.join(separator, addresses));
        }
    }

    private void secure(LocalDirectory local) throws IOException {
        LocalSecurity security = new LocalSecurity(local);
        if (!secure || security.isOn()) {
            return;
        }
        if (!local.nodes().isEmpty()) {
            throw new CommandFailure(
                    ExitStatus.CONFLICT,
                    "CLUSTER_IS_OPEN",
                    "the local cluster in " + local.root() + " was created without --secure",
                    "use another --dir, or delete the cluster with varve local down --wipe" + directory.argument());
        }
        security.begin();
    }

    /** Returns the state of a new cluster, or of the existing one with any added nodes. Fails if the options conflict with the latter. */
    private LocalState desiredState(LocalDirectory local) {
        Optional<LocalState> known =
                local.state().filter(state -> !state.nodes().isEmpty());
        if (known.isEmpty()) {
            return newState();
        }
        int count = known.get().nodes().size();
        if (nodes != null && nodes > count && nodes <= MAX_NODES && known.get().clusterId() != null) {
            return known.get().grownTo(nodes);
        }
        if (nodes != null && nodes != count) {
            throw new CommandFailure(
                    ExitStatus.CONFLICT,
                    "CLUSTER_SIZE_IS_SET",
                    "the local cluster in %s has %d node%s, not %d"
                            .formatted(local.root(), count, count == 1 ? "" : "s", nodes),
                    "a local cluster can only grow, up to " + MAX_NODES
                            + " nodes; for fewer nodes, use another --dir, or delete the cluster with varve local down --wipe"
                            + directory.argument());
        }
        int base = known.get().nodes().get(0).portBase();
        if (portBase != null && portBase != base) {
            throw new CommandFailure(
                    ExitStatus.CONFLICT,
                    "PORTS_ARE_SET",
                    "the local cluster in %s was created with --port-base %d, not %d, and its ports cannot change because its nodes use them to reach each other"
                            .formatted(local.root(), base, portBase),
                    "omit --port-base, or use another --dir");
        }
        return known.get();
    }

    private LocalState newState() {
        int count = nodes == null ? DEFAULT_NODES : nodes;
        if (count < 1 || count > MAX_NODES) {
            throw CommandFailure.usage(
                    "a local cluster has 1 to " + MAX_NODES + " nodes, not " + count,
                    "omit --nodes to start three nodes");
        }
        int base = portBase == null ? NodeAddresses.DEFAULT_PORT_BASE : portBase;
        int last = LocalState.lastPortBase(count);
        if (base < 1 || base > last) {
            throw CommandFailure.usage(
                    "--port-base must be from 1 to " + last + ", not " + base,
                    "leave room for all nodes: each uses ten ports, and the next node's ports start 100 higher");
        }
        return LocalState.of(LocalState.newClusterId(), count, base);
    }
}
