// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.stall;

import io.varve.client.NewTopic;
import io.varve.client.PartitionDescription;
import io.varve.client.Tls;
import io.varve.client.VarveClient;
import io.varve.tools.Audit;
import io.varve.tools.Program;
import io.varve.tools.TopicReader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Runs and checks the workloads of dev/campaigns/stall-run: {@code StallAudit GRPC_SERVERS KAFKA_SERVERS [MQTT_SERVERS CA_FILE]}.
 * The last two arguments add TLS, transactions, a queue and MQTT devices. It answers each command with a line of JSON.
 */
public final class StallAudit extends Audit {
    /** A replica that has left the ISR repeatedly waits for up to four minutes (P23). */
    private static final Duration RECOVERY = Duration.ofMinutes(5);

    private static final Duration DRAIN = Duration.ofSeconds(60);
    private static final Duration WARM_UP = Duration.ofSeconds(30);

    private final List<String> args;
    private final Map<String, String> kafka = new HashMap<>();
    private final List<Timeline> timelines = new ArrayList<>();
    private final List<Runnable> starts = new ArrayList<>();
    private final Map<String, List<Timeline>> byTopic = new LinkedHashMap<>();
    private final ScheduledExecutorService pace = Executors.newSingleThreadScheduledExecutor();
    private final Workloads workloads;

    private StallAudit(VarveClient.Builder builder, List<String> args) {
        super(builder, args.get(0), Duration.ofMinutes(2));
        this.args = args;
        workloads = new Workloads(client, 2 * nodes);
        kafka.put("bootstrap.servers", args.get(1));
        if (args.size() > 2) {
            kafka.put("security.protocol", "SSL");
            kafka.put("ssl.truststore.type", "PEM");
            kafka.put("ssl.truststore.location", args.get(3));
        }
    }

    public static void main(String[] args) {
        Program.run(() -> {
            VarveClient.Builder builder = VarveClient.builder();
            if (args.length > 2) {
                builder.tls(Tls.trust(Path.of(args[3])));
            }
            var audit = new StallAudit(builder, List.of(args));
            Program.serve(line -> audit.answer(line.split(" ")));
        });
    }

    @Override
    public Object answer(String[] command) throws Exception {
        return switch (command[0]) {
            case "start" -> start();
            case "prepare" -> prepare();
            case "drain" -> drain();
            case "recover" -> await(RECOVERY, this::isHealthy);
            case "leader-epochs" ->
                partitions().map(PartitionDescription::leaderEpoch).toList();
            case "figures" ->
                each(one -> Program.json(one.figures(
                        Long.parseLong(command[1]), Long.parseLong(command[2]), Long.parseLong(command[3]))));
            case "check" -> check();
            default -> throw new IllegalArgumentException("unknown command " + command[0]);
        };
    }

    @Override
    protected String status() {
        long now = System.currentTimeMillis();
        return "the pending records are " + each(one -> one.pending(Long.MAX_VALUE)) + ", and the prompt shares "
                + each(one -> one.promptShare(now - 5_000, now - 1_000));
    }

    private String each(Function<Timeline, Object> figure) {
        Map<String, Object> all = new LinkedHashMap<>();
        timelines.forEach(one -> all.put(one.name, figure.apply(one)));
        return Program.json(all);
    }

    private boolean start() throws Exception {
        require("the nodes did not start", this::areNodesUp);
        int rate = args.size() > 2 ? 10 : 60; // Five nodes with TLS must fit on two cores.
        startOnTopic("varve", rate, workloads::varve);
        startOnTopic("kafka", rate, timeline -> Workloads.kafka(timeline, workloads.partitions(), kafka));
        var changes = new Timeline("metadata", System::currentTimeMillis);
        schedule(changes, 1, workloads.metadata(changes, "varve"));
        if (args.size() > 2) {
            startOnTopic("transactions", 1, workloads::transactions);
            startOnTopic("queue", 2, workloads::queue);
            List<Timeline> byNode = new ArrayList<>();
            for (String address : args.get(2).split(",", -1)) {
                var timeline = new Timeline("mqtt-" + (byNode.size() + 1), System::currentTimeMillis);
                var devices = new Devices(timeline);
                require("the devices did not connect", () -> devices.connect(address, Path.of(args.get(3))));
                schedule(timeline, 1, devices);
                byNode.add(timeline);
            }
            byTopic.put("mqtt", byNode);
        }
        starts.forEach(Runnable::run); // An earlier start would slow down the set-up on cold nodes.
        require("the workloads did not keep up even without a fault", () -> isPrompt(0.5));
        return true;
    }

    private void startOnTopic(String name, int perSecond, Function<Timeline, Workloads.Sender> workload) {
        client.admin().createTopic(NewTopic.of(name, workloads.partitions(), 3)).join();
        var timeline = new Timeline(name, System::currentTimeMillis);
        byTopic.put(name, List.of(timeline));
        schedule(timeline, perSecond, workload.apply(timeline));
    }

    private void schedule(Timeline timeline, int perSecond, Workloads.Sender sender) {
        timelines.add(timeline);
        Runnable next = sender.ticker(timeline);
        starts.add(() -> pace.scheduleAtFixedRate(next, 0, 1_000_000 / perSecond, TimeUnit.MICROSECONDS));
    }

    private boolean isHealthy() throws InterruptedException {
        Thread.sleep(1_000); // Frequent checks would load the nodes.
        var health = client.admin().cluster().describeHealth().join();
        return health.isHealthy() && health.partitions().underReplicated() == 0;
    }

    /** Gives each node its leaderships back, lets the workloads settle, and returns the controller. */
    private int prepare() throws Exception {
        var cluster = client.admin().cluster();
        require("the cluster did not become healthy with its preferred leaders", () -> {
            cluster.electPreferredLeaders().join();
            return isHealthy() && cluster.describeHealth().join().partitions().notPreferredLeader() == 0;
        });
        await(WARM_UP, () -> isPrompt(1));
        return cluster.describeHealth().join().controllerId();
    }

    private boolean isPrompt(double share) {
        long now = System.currentTimeMillis();
        return timelines.stream().allMatch(one -> one.promptShare(now - 5_000, now - 1_000) >= share);
    }

    private boolean drain() throws Exception {
        long now = System.currentTimeMillis();
        return await(DRAIN, () -> timelines.stream().allMatch(one -> one.pending(now) == 0));
    }

    /** Ends the load, requires that each acknowledged record was stored once and delivered, and counts the records. */
    private long check() throws Exception {
        pace.shutdown();
        pace.awaitTermination(1, TimeUnit.MINUTES);
        if (!await(DRAIN, () -> timelines.stream().allMatch(one -> one.pending(Long.MAX_VALUE) == 0))) {
            throw new IllegalStateException("some records were never acknowledged or delivered; " + status());
        }
        kafka.putAll(TopicReader.COMMITTED);
        long records = 0;
        for (var topic : byTopic.entrySet()) {
            records += TopicReader.readText(args.get(1), topic.getKey(), kafka, record -> {
                for (Timeline timeline : topic.getValue()) {
                    if (record.value().startsWith(timeline.name + " ")) {
                        timeline.stored(Workloads.number(record.value()));
                    }
                }
            });
            topic.getValue().forEach(Timeline::requireStoredOnce);
        }
        return records;
    }
}
