// SPDX-License-Identifier: Apache-2.0

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** The load generator. dev/bench/mqtt-load describes its arguments and commands. */
final class MqttLoad {
    private interface Workload {
        Map<String, Number> run(String command);
    }

    public static void main(String[] args) throws IOException {
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
            System.out.println("error: " + (failure instanceof IllegalStateException ? failure.getMessage() : failure));
            Runtime.getRuntime().halt(1);
        });
        Workload workload = create(
                args[0], Connection.addresses(args[1]), Integer.parseInt(args[2]), args.length > 3 ? args[3] : null);
        var commands = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String command; (command = commands.readLine()) != null; ) {
            System.out.println(workload.run(command.strip()).entrySet().stream()
                    .map(figure -> '"' + figure.getKey() + "\": " + figure.getValue())
                    .collect(Collectors.joining(", ", "{", "}")));
        }
        Runtime.getRuntime().halt(0);
    }

    private static Workload create(String name, List<InetSocketAddress> servers, int count, String bootstrap)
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
