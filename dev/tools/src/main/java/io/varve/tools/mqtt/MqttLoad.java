// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.mqtt;

import io.varve.tools.Program;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The load generator. dev/bench/mqtt-load describes its arguments and commands. */
final class MqttLoad {
    private interface Workload {
        Map<String, Number> run(String command);
    }

    public static void main(String[] args) {
        Program.run(() -> {
            String bootstrap = args.length > 3 ? args[3] : null;
            Workload workload = create(args[0], Connection.addresses(args[1]), Integer.parseInt(args[2]), bootstrap);
            Program.serve(command -> Program.json(workload.run(command.strip())));
        });
    }

    private static Workload create(String name, List<InetSocketAddress> servers, int count, @Nullable String bootstrap)
            throws IOException {
        Clients clients = new Clients(new Reactor());
        if (name.equals("idle")) {
            addIdle(clients, servers, count);
            return more -> addIdle(clients, servers, Integer.parseInt(more));
        }
        if (name.equals("reconnect")) {
            Reconnects sessions = new Reconnects(clients, servers, count);
            return command -> {
                int victim = Integer.parseInt(command.split(" ")[1]);
                return command.startsWith("gather") ? sessions.gather(victim) : sessions.resume(victim);
            };
        }
        Traffic.Shape shape = switch (name) {
            case "ingest" -> new Traffic.Shape(count, 1, 1, 16, 32 * count, 0);
            case "fanout-0" -> new Traffic.Shape(1, count, 0, 64, 64, 0);
            case "fanout-1" -> new Traffic.Shape(1, count, 1, 64, 64, 0);
            case "latency" -> new Traffic.Shape(count, 1, 1, 0xFFFF, 0, 10 * count);
            default -> throw new IllegalStateException("there is no workload " + name + ": see --help");
        };
        Traffic traffic = new Traffic(clients, servers, shape, bootstrap);
        return seconds -> traffic.run(Double.parseDouble(seconds));
    }

    private static Map<String, Number> addIdle(Clients clients, List<InetSocketAddress> servers, int count) {
        List<Clients.Client> added = new ArrayList<>();
        while (added.size() < count) {
            added.add(clients.new Client());
        }
        clients.connect(added, servers, Clients.POLITE);
        clients.reactor.turn(1); // Notices connections that the server has closed.
        return Map.of("connections", clients.reactor.selector.keys().size());
    }
}
