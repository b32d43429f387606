// SPDX-License-Identifier: Apache-2.0

import io.varve.client.PartitionDescription;
import io.varve.client.VarveClient;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.LocalTime;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Runs the devices of dev/mqtt-run, and checks the result. It reads one command per line, and answers each with a line
 * that begins with "ok" or "error". Evidence goes to standard error.
 */
final class MqttAuditor {
    private static final int TIMEOUT_SECONDS = 120;
    private static final int DRAIN_SECONDS = 60;
    private static final int CATCH_UP_SECONDS = 2;
    private static final int QUIET_MILLIS = 3_000;

    private final Reactor reactor = new Reactor();
    private final VarveClient client;
    private final Fleet fleet;

    /** The arguments are the gRPC addresses, the MQTT ports, the number of devices, and the script's options. */
    private MqttAuditor(List<String> args) throws IOException {
        client = VarveClient.builder().bootstrap(args.get(0)).build();
        List<InetSocketAddress> servers = Connection.addresses(args.get(1));
        int size = Integer.parseInt(args.get(2));
        fleet = new Fleet(reactor, servers, size, args.contains("--rolling"), args.contains("--sabotage"));
    }

    public static void main(String[] args) throws Exception {
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            Throwable cause = failure.getCause() == null ? failure : failure.getCause();
            System.out.println("error: " + (cause instanceof IllegalStateException ? cause.getMessage() : cause));
            Runtime.getRuntime().halt(1);
        });
        MqttAuditor auditor = new MqttAuditor(List.of(args));
        new Thread(auditor::serveDevices).start();
        var commands = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String command; (command = commands.readLine()) != null; ) {
            System.err.println(LocalTime.now() + " command: " + command);
            System.out.println("ok " + auditor.run(command.split(" ")));
        }
        Runtime.getRuntime().halt(0);
    }

    private void serveDevices() {
        while (true) {
            reactor.turn(5);
        }
    }

    private String run(String[] command) throws InterruptedException {
        switch (command[0]) {
            case "start" -> {
                tell(fleet::connect);
                require("some devices did not subscribe", () -> ask(fleet::online) == fleet.devices.size());
                tell(fleet::start);
            }
            case "in-sync" -> awaitInSync();
            case "progress" -> awaitProgress();
            case "stopping" -> {
                int node = Integer.parseInt(command[1]);
                long led = partitions().stream().filter(one -> one.leader() == node).count();
                tell(() -> fleet.stopping(node));
                return Long.toString(led);
            }
            case "stopped" -> {
                int node = Integer.parseInt(command[1]);
                tell(() -> fleet.stopped(node));
                require("some partitions got no new leader", () -> partitions().stream()
                        .allMatch(one -> one.leader() > 0 && one.leader() != node));
            }
            case "check" -> {
                return check();
            }
            default -> throw new IllegalArgumentException("unknown command " + command[0]);
        }
        return ask(fleet::status);
    }

    private void awaitProgress() throws InterruptedException {
        long target = ask(() -> fleet.acknowledged + fleet.publishesPerSecond());
        require(
                "the devices made no progress",
                () -> ask(() -> fleet.acknowledged >= target && fleet.online() >= 0.8 * fleet.devices.size()));
    }

    private List<PartitionDescription> partitions() {
        List<String> names = client.admin().listTopics(true).join().stream().map(topic -> topic.name()).toList();
        return names.stream().flatMap(name -> client.admin().describeTopic(name).join().partitions().stream()).toList();
    }

    /** On saturated cores, a restarted follower may stay behind the high watermark until the traffic pauses. */
    private void awaitInSync() throws InterruptedException {
        require("the nodes did not start", () -> unfencedNodes() == 3);
        if (!await(CATCH_UP_SECONDS, this::isInSync)) {
            tell(fleet::pause);
            require("some replicas did not rejoin the ISR", this::isInSync);
            tell(fleet::resume);
        }
    }

    private long unfencedNodes() {
        return client.admin().describeCluster().join().nodes().stream().filter(node -> !node.fenced()).count();
    }

    private boolean isInSync() {
        return partitions().stream().allMatch(one -> one.replicaSets().isr().size() == 3);
    }

    private String check() throws InterruptedException {
        tell(() -> fleet.isActive = false);
        if (!await(DRAIN_SECONDS, () -> ask(() -> fleet.busy().isEmpty() && fleet.ledger.undelivered() == 0))) {
            tell(() -> fleet.busy().forEach(device -> fleet.ledger.violation("devices that are stuck", device)));
        }
        Thread.sleep(QUIET_MILLIS); // Nothing announces a duplicate, or a will that is not due.
        List<byte[]> log = new MqttTopic(client, true).readToEnd();
        return ask(() -> fleet.ledger.judge(log));
    }

    private <T> T ask(Supplier<T> question) {
        return CompletableFuture.supplyAsync(question, reactor::post).join();
    }

    private void tell(Runnable task) {
        CompletableFuture.runAsync(task, reactor::post).join();
    }

    private void require(String otherwise, BooleanSupplier condition) throws InterruptedException {
        if (!await(TIMEOUT_SECONDS, condition)) {
            throw new IllegalStateException(otherwise + " within " + TIMEOUT_SECONDS + " s; " + ask(fleet::status));
        }
    }

    private static boolean await(int seconds, BooleanSupplier condition) throws InterruptedException {
        for (long start = System.nanoTime(); System.nanoTime() - start < seconds * 1e9; Thread.sleep(250)) {
            try {
                if (condition.getAsBoolean()) {
                    return true;
                }
            } catch (RuntimeException e) {
                System.err.println(LocalTime.now() + " retrying after " + e);
            }
        }
        return false;
    }
}
