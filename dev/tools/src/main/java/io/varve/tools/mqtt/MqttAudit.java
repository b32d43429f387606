// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.mqtt;

import io.varve.tools.Audit;
import io.varve.tools.Program;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Runs the devices of dev/campaigns/mqtt-run, and checks what they and the log received. */
public final class MqttAudit extends Audit {
    private static final Duration DRAIN = Duration.ofSeconds(60);
    private static final Duration CATCH_UP = Duration.ofSeconds(2);
    private static final int QUIET_MILLIS = 3_000;

    private final Reactor reactor = new Reactor();
    private final Fleet fleet;

    public MqttAudit(List<String> args) throws IOException {
        super(args.get(0), Duration.ofSeconds(120));
        List<InetSocketAddress> servers = Connection.addresses(args.get(1));
        int size = Integer.parseInt(args.get(2));
        fleet = new Fleet(reactor, servers, size, args.contains("--rolling"), args.contains("--sabotage"));
        Program.spawn(() -> {
            while (true) {
                reactor.turn(5);
            }
        });
    }

    @Override
    public Object answer(String[] command) throws Exception {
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
                long led = partitions().filter(one -> one.leader() == node).count();
                tell(() -> fleet.stopping(node));
                return led;
            }
            case "stopped" -> {
                int node = Integer.parseInt(command[1]);
                tell(() -> fleet.stopped(node));
                require(
                        "some partitions got no new leader",
                        () -> partitions().allMatch(one -> one.leader() > 0 && one.leader() != node));
            }
            case "check" -> {
                return check();
            }
            default -> throw new IllegalArgumentException("unknown command " + command[0]);
        }
        return status();
    }

    @Override
    protected String status() {
        return ask(fleet::status);
    }

    private void awaitProgress() throws Exception {
        long target = ask(() -> fleet.acknowledged + fleet.publishesPerSecond());
        require(
                "the devices made no progress",
                () -> ask(() -> fleet.acknowledged >= target && fleet.online() >= 0.8 * fleet.devices.size()));
    }

    /** On saturated cores, a restarted follower may stay behind the high watermark until the traffic pauses. */
    private void awaitInSync() throws Exception {
        require("the nodes did not start", this::areNodesUp);
        if (!await(CATCH_UP, this::isInSync)) {
            tell(fleet::pause);
            require("some replicas did not rejoin the ISR", this::isInSync);
            tell(fleet::resume);
        }
    }

    private String check() throws Exception {
        tell(() -> fleet.isActive = false);
        if (!await(DRAIN, () -> ask(() -> fleet.busy().isEmpty() && fleet.messages.undelivered() == 0))) {
            tell(() -> fleet.busy().forEach(device -> fleet.messages.violation("devices that are stuck", device)));
        }
        Thread.sleep(QUIET_MILLIS); // Nothing announces a duplicate, or a will that is not due.
        List<byte[]> log = new MqttTopic(client, true).readToEnd();
        return ask(() -> fleet.messages.judge(log));
    }

    private <T> T ask(Supplier<T> question) {
        return CompletableFuture.supplyAsync(question, reactor::post).join();
    }

    private void tell(Runnable task) {
        CompletableFuture.runAsync(task, reactor::post).join();
    }
}
