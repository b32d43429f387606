// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.metadata.command.CommandBody;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MqttRoute;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.mqttcoordinator.MqttNode;
import io.varve.mqttcoordinator.link.MqttStatus;
import io.varve.simulation.check.MqttChecks;
import io.varve.simulation.check.Violation;
import io.varve.simulation.client.OperatorView;
import io.varve.simulation.client.SharedTopics;
import io.varve.simulation.client.SimDevice;
import io.varve.simulation.client.SimOperator;
import io.varve.simulation.engine.FaultClass;
import io.varve.simulation.engine.FaultPlan;
import io.varve.storage.Durability;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/** The devices of a run with MQTT, and the topics and the route that they need. */
final class MqttTraffic {
    /** The routed topic of one seed in eight. Only under this name is it trimmed and deleted, since that excuses lost messages. */
    private static final String UNSTABLE_TOPIC = MqttChecks.TOPIC + "-unstable";

    private static final String GROUP = "$share/lasting/b/+";
    private static final long AGAIN_NANOS = 300_000_000L;
    private static final int SHARDS = 2;
    private static final int REPLICAS = 3;
    private static final int STATE_BATCH_BYTES = 16_000;

    private final World world;
    private final OperatorView view;
    private final SimOperator operator;
    private final String topic;
    private final SharedTopics phase;
    private final List<SimDevice> devices = new ArrayList<>();
    private final Map<Integer, MqttStatus> shards = new TreeMap<>();

    MqttTraffic(World world, OperatorView view, SimOperator operator) {
        this.world = world;
        this.view = view;
        this.operator = operator;
        this.topic = world.random().stream("mqtt topic").nextInt(8) == 0 ? UNSTABLE_TOPIC : MqttChecks.TOPIC;
        this.phase = new SharedTopics(List.of(topic), world.plan().shape().partitions());
    }

    /** Starts the devices, if the run has MQTT. */
    void begin() {
        FaultPlan plan = world.plan();
        if (!plan.shape().mqtt()) {
            return;
        }
        world.checker()
                .mqtt()
                .begin(
                        world::trueWallMillis,
                        Collections.disjoint(plan.classes(), List.of(FaultClass.WALL_JUMP, FaultClass.CLOCK_RATE)),
                        plan.isGraceful());
        if (plan.isGraceful() && !plan.faults().isEmpty()) {
            world.checker().mqtt().count("seeds with only a rolling restart");
        }
        maintain();
        addDevices("");
        world.scheduler().at(plan.shape().calmNanos(), "devices are calm", phase::calm);
    }

    private void addDevices(String prefix) {
        add(prefix + "archive", "#");
        add(prefix + "alarm", "a/#", GROUP);
        add(prefix + "worker", GROUP);
        add(prefix + "twin");
        add(prefix + "twin");
        add(prefix + "visitor");
    }

    private void add(String name, String... filters) {
        // The suffix varies which clients share a shard.
        String clientId = name + world.random().stream(name).nextInt(100);
        SimDevice device = new SimDevice(
                new SimDevice.Setup(
                        clientId, List.of(filters), world.plan().shape().nodes()),
                world.newClientProcess(),
                world.network(),
                world.random().stream("device", devices.size()),
                phase,
                world.checker().mqtt());
        devices.add(device);
        device.start();
    }

    /** This goes on for the whole run, because the operator deletes topics and a recovery of the quorum may forget them. */
    private void maintain() {
        MetadataImage image = view.committed();
        TopicImage routed = image.topic(topic).orElse(null);
        List<MqttRoute> routes = image.mqttRoutes().list();

        if (image.topic(MqttNode.STATE_TOPIC).isEmpty()) {
            operator.createInternalTopic(MqttNode.STATE_TOPIC, SHARDS, REPLICAS, STATE_BATCH_BYTES);
        }
        if (routed == null) {
            operator.createTopic(topic, world.plan().shape().partitions(), REPLICAS, 0, Durability.FLUSHED);
        } else if (routes.isEmpty()) {
            operator.changeRoutes(new CommandBody.AddMqttRoute(
                    new MqttRoute(MqttRoute.EVERYTHING, routed.id(), topic, MqttRoute.Direction.BOTH, List.of())));
        } else if (!routes.get(0).topicId().equals(routed.id())) {
            operator.changeRoutes(new CommandBody.RemoveMqttRoute(MqttRoute.EVERYTHING));
        } else if (world.checker().mqtt().isRecovering() && isServedEverywhere(image)) {
            recovered();
        }
        world.scheduler().after(AGAIN_NANOS, "create the topics of MQTT", this::maintain);
    }

    private boolean isServedEverywhere(MetadataImage image) {
        return image.topic(MqttNode.STATE_TOPIC).isPresent()
                && image.topics().all().stream()
                        .flatMap(one -> one.partitions().stream())
                        .allMatch(PartitionImage::hasLeader)
                && IntStream.rangeClosed(1, world.plan().shape().nodes())
                        .mapToObj(world::running)
                        .allMatch(node -> node == null || node.image().index() >= image.index());
    }

    /** The sessions of a shard that has lost records are exempt, so new devices show that it works again. */
    private void recovered() {
        MqttChecks checks = world.checker().mqtt();
        if (checks.hasLostState() && !phase.isStopped()) {
            addDevices("new" + devices.size());
        }
        checks.recovered();
    }

    /** Ends the publishes. A last subscriber then asks for all retained messages. */
    void stop() {
        if (!devices.isEmpty()) {
            phase.stop();
            add("latecomer", "#");
            readGauges();
        }
    }

    private void readGauges() {
        for (int node = 1; node <= world.plan().shape().nodes(); node++) {
            RunningNode running = world.running(node);
            if (running != null) {
                var unused = running.groups()
                        .mqtt()
                        .mqtt
                        .cores()
                        .status()
                        .thenAccept(all -> all.forEach(one -> shards.put(one.shard(), one)));
            }
        }
        world.scheduler().after(AGAIN_NANOS, "read the gauges of MQTT", this::readGauges);
    }

    /** Returns what is missing at the end of a run. */
    List<Violation> missing() {
        for (SimDevice device : devices) {
            String waitsFor = device.waitsFor();
            if (waitsFor != null) {
                return List.of(new Violation("L12", null, waitsFor));
            }
        }
        return world.checker().mqtt().missing(List.copyOf(shards.values()));
    }
}
