// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.mqtt;

import static io.varve.node.config.SettingKey.bytes;
import static io.varve.node.config.SettingKey.seconds;
import static io.varve.node.config.SettingKey.whole;

import io.varve.broker.mqtt.MqttSettings;
import io.varve.broker.mqtt.device.DeviceLimits;
import io.varve.mqttcoordinator.link.MqttLimits;
import io.varve.node.config.FeatureSettings;
import io.varve.node.config.SettingKey;
import io.varve.node.config.SettingValues;
import io.varve.node.config.WebOrigins;
import io.varve.record.Sizes;
import io.varve.storage.file.DescriptorShares;
import java.util.List;

/** Defines and reads the {@code mqtt.*} settings. */
public final class MqttKeys {

    private static final long MIB = 1L << 20;
    private static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();
    private static final int MAX_COUNT = 100_000_000;

    private static final DeviceLimits DEVICES = DeviceLimits.DEFAULT;
    private static final MqttLimits CORES = MqttLimits.DEFAULT;

    private static final SettingKey<Integer> STATE_PARTITIONS = whole(
            "mqtt.state.partitions",
            MqttSettings.DEFAULT.statePartitions(),
            1,
            1000,
            "partitions",
            "The number of partitions of __mqtt_state, over which the MQTT sessions are spread. It cannot change"
                    + " once that topic exists. For a large cluster, set it on every node to several times the"
                    + " number of nodes before you first use MQTT.");
    private static final SettingKey<Integer> CONNECTIONS = whole(
                    "mqtt.max.connections",
                    defaultConnections(
                            HEAP_BYTES, DescriptorShares.ofThisProcess().limit()),
                    1,
                    MAX_COUNT,
                    "connections",
                    "The maximum number of connections to this node's MQTT listeners together. The node refuses"
                            + " further clients. Raise it together with the heap and the limit on open files.")
            .withDefaultNote(perHeap(DEVICES.connections()) + ", within the limit on open files");
    private static final SettingKey<Integer> SESSIONS = whole(
                    "mqtt.max.sessions",
                    count(CORES.sessions(), HEAP_BYTES),
                    1,
                    MAX_COUNT,
                    "sessions",
                    "The number of sessions, connected or not, at which this node stops creating new ones. It still"
                            + " takes over the sessions of a node that fails. Raise it together with the heap.")
            .withDefaultNote(perHeap(CORES.sessions()));
    private static final SettingKey<Long> SESSION_BYTES = bytes(
                    "mqtt.max.session.bytes",
                    Math.min(64 * 1024 * MIB, scaled(CORES.sessionBytes(), HEAP_BYTES)),
                    MIB,
                    64 * 1024 * MIB,
                    "The heap for the subscriptions and wills of this node's sessions, about 1 KiB for each. Further"
                            + " ones are refused. Raise it together with the heap.")
            .withDefaultNote(perHeap(CORES.sessionBytes() / MIB + " MiB"));
    private static final SettingKey<Integer> SUBSCRIPTIONS = whole(
                    "mqtt.max.subscriptions",
                    CORES.subscriptionsPerSession(),
                    1,
                    Integer.MAX_VALUE,
                    "subscriptions",
                    "The maximum number of subscriptions of one session. Further subscriptions are refused. Use the same"
                            + " value on every node.")
            .withDefaultNote("no limit");
    private static final SettingKey<Integer> RETAINED_MESSAGES = whole(
                    "mqtt.max.retained.messages",
                    count(CORES.retainedMessages(), HEAP_BYTES),
                    0,
                    MAX_COUNT,
                    "messages",
                    "The maximum number of retained messages that this node holds. Further messages are refused"
                            + " or not retained. Raise it together with the heap.")
            .withDefaultNote(perHeap(CORES.retainedMessages()));
    private static final SettingKey<Long> RETAINED_BYTES = bytes(
                    "mqtt.max.retained.bytes",
                    Math.min(1024 * MIB, scaled(CORES.retainedBytes(), HEAP_BYTES)),
                    0,
                    64 * 1024 * MIB,
                    "The heap for the retained messages that this node holds. Further messages are refused or"
                            + " not retained. A higher value lengthens a failover, which loads them.")
            .withDefaultNote(perHeap(CORES.retainedBytes() / MIB + " MiB") + ", up to 1 GiB");
    private static final SettingKey<Long> PACKET = bytes(
                    "mqtt.max.packet.bytes",
                    DEVICES.packetBytes(),
                    1024,
                    64 * MIB,
                    "The size of the largest packet that an MQTT client may send. A larger packet closes the"
                            + " connection. Above 8MiB it needs an explicit max.batch.bytes. Raise it "
                            + "together with the heap.")
            .withDefaultNote(DEVICES.packetBytes() + ", or max.batch.bytes if that is less");
    private static final SettingKey<Integer> IN_FLIGHT = whole(
            "mqtt.max.in.flight",
            DEVICES.inFlight(),
            1,
            1024,
            "messages",
            "The maximum number of unacknowledged messages of one connection, in each direction (Receive Maximum)."
                    + " Raise it for a single client that publishes or receives at a high rate.");
    private static final SettingKey<Integer> ALIASES = whole(
            "mqtt.max.topic.aliases",
            DEVICES.topicAliases(),
            0,
            1024,
            "aliases",
            "The maximum number of topic aliases of one MQTT 5.0 connection, in each direction; 0 disables them."
                    + " Each alias keeps a topic name in memory.");
    private static final SettingKey<Long> KEEP_ALIVE = seconds(
            "mqtt.max.keep.alive.ms",
            DEVICES.keepAliveSeconds(),
            18 * 3600,
            "The longest keep-alive interval of an MQTT client, in whole seconds; 0 means no limit. Set it to detect"
                    + " lost devices sooner.");
    private static final SettingKey<Long> SESSION_EXPIRY = seconds(
            "mqtt.max.session.expiry.ms",
            DEVICES.sessionExpirySeconds(),
            3650L * 24 * 3600,
            "The longest time for which the session of a disconnected client is kept, in whole seconds. Persistent"
                    + " MQTT 3.1.1 sessions are kept this long. Raise retention.ms of the routed topics with it,"
                    + " because they hold the sessions' messages.");

    private static final SettingKey<String> ORIGINS = WebOrigins.key(
            "mqtt.websocket.origins",
            "The origins of the web pages that may connect to an mqtt-ws listener. Pages on loopback and clients"
                    + " that send no origin are always admitted. Use * only if the listener requires authentication.");

    public static final FeatureSettings SETTINGS = new FeatureSettings(
            "MQTT",
            "Memory",
            List.of(
                    STATE_PARTITIONS,
                    CONNECTIONS,
                    SESSIONS,
                    SESSION_BYTES,
                    SESSION_EXPIRY,
                    SUBSCRIPTIONS,
                    RETAINED_MESSAGES,
                    RETAINED_BYTES,
                    PACKET,
                    IN_FLIGHT,
                    ALIASES,
                    KEEP_ALIVE,
                    ORIGINS),
            (values, storage, memory) -> take(values, memory.baseBatchBytes()));

    private MqttKeys() {}

    private static MqttSettings take(SettingValues values, int maxBatchBytes) {
        long packetBytes = values.take(PACKET.orElse(Math.min(PACKET.fallback(), maxBatchBytes)));
        if (packetBytes > maxBatchBytes) {
            values.problem(
                    "%s (%s) must not be above max.batch.bytes (%s), because a message must fit into one batch; set both"
                            .formatted(PACKET.name(), Sizes.exact(packetBytes), Sizes.exact(maxBatchBytes)));
        }
        var devices = new DeviceLimits(
                values.take(CONNECTIONS),
                Math.toIntExact(packetBytes),
                values.take(IN_FLIGHT),
                values.take(ALIASES),
                Math.toIntExact(values.take(KEEP_ALIVE) / 1000),
                values.take(SESSION_EXPIRY) / 1000,
                WebOrigins.take(values, ORIGINS));
        var cores = new MqttLimits(
                values.take(SESSIONS),
                values.take(SUBSCRIPTIONS),
                values.take(RETAINED_MESSAGES),
                values.take(RETAINED_BYTES),
                scaled(CORES.pendingOffsets(), HEAP_BYTES),
                scaled(CORES.cacheBytes(), HEAP_BYTES),
                scaled(CORES.appendBytes(), HEAP_BYTES),
                values.take(SESSION_BYTES));
        return new MqttSettings(values.take(STATE_PARTITIONS), devices, cores);
    }

    /** The default is at most what the listeners accept together, so that the alert for this limit fires in time. */
    static int defaultConnections(long heapBytes, int descriptors) {
        return Math.min(count(DEVICES.connections(), heapBytes), new DescriptorShares(descriptors).clientConnections());
    }

    private static int count(int per256MiB, long heapBytes) {
        return (int) Math.min(MAX_COUNT, scaled(per256MiB, heapBytes));
    }

    private static long scaled(long per256MiB, long heapBytes) {
        return (long) (per256MiB * ((double) heapBytes / (256 * MIB)));
    }

    private static String perHeap(Object amount) {
        return amount + " per 256 MiB of heap";
    }
}
