// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import static io.varve.node.config.SettingKey.address;
import static io.varve.node.config.SettingKey.bytes;
import static io.varve.node.config.SettingKey.choice;
import static io.varve.node.config.SettingKey.millis;
import static io.varve.node.config.SettingKey.whole;

import io.varve.node.config.IdentityConfig.LogLevel;
import io.varve.node.config.SecurityConfig.ConsoleClients;
import io.varve.transport.PeerTls;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Every setting that stands alone. Lists of things are read by {@link ListenerSettings} and {@link ConfigReader}. */
final class SettingKeys {

    private static final long MIB = 1L << 20;
    private static final long GIB = 1L << 30;
    private static final int MAX_MS = 7 * 24 * 3600 * 1000;

    static final SettingKey<Integer> NODE_ID = whole(
                    "node.id", 1, 1, Integer.MAX_VALUE, "", "whoever adds a node: a number no other node has")
            .asRequired();
    static final SettingKey<String> RACK = new SettingKey<>(
            "node.rack", String::strip, "", false, "", "any text", "whoever places nodes in racks or zones");
    static final SettingKey<String> CLUSTER_ID = new SettingKey<>(
            "cluster.id",
            String::strip,
            "",
            false,
            "",
            "22 characters; default: what the directory says",
            "whoever wants a disk of another cluster refused");
    static final SettingKey<LogLevel> LOG_LEVEL =
            choice("log.level", LogLevel.INFO, LogLevel.class, "whoever looks for the cause of a problem");

    static final SettingKey<String> RAFT_DIRECTORY = new SettingKey<>(
            "raft.directory",
            String::strip,
            "",
            false,
            "path",
            "default: raft in the storage directory",
            "whoever puts the metadata log on a disk of its own");

    static final SettingKey<HostPort> PEER_BIND =
            address("peer.bind", new HostPort("127.0.0.1", 7172), "whoever runs several nodes: reachable by them only");
    static final SettingKey<Optional<HostPort>> PEER_ADVERTISED = new SettingKey<>(
            "peer.advertised",
            text -> Optional.of(HostPort.parse(text)),
            Optional.empty(),
            false,
            "HOST:PORT",
            "port 0 to 65535; default: this node's entry in quorum.voters, or else peer.bind",
            "whoever runs nodes that reach each other by other addresses than they listen on");
    static final SettingKey<HostPort> RAFT_BIND =
            address("raft.bind", new HostPort("127.0.0.1", 7173), "whoever runs several nodes: reachable by them only");
    static final SettingKey<HostPort> HTTP_BIND = address(
            "http.bind",
            new HostPort("127.0.0.1", 7180),
            "whoever looks at the console, collects metrics or checks health");

    static final SettingKey<ConsoleClients> CONSOLE_CLIENTS = choice(
            "console.clients",
            ConsoleClients.LOOPBACK,
            ConsoleClients.class,
            "The addresses that the console answers. A port that Docker publishes needs ANY, the default with security on.");

    static final SettingKey<String> TLS_DIRECTORY = new SettingKey<>(
            "tls.directory",
            String::strip,
            "",
            false,
            "path",
            "default: tls in the storage directory",
            "whoever has TLS: where tls.crt and tls.key are, and ca.crt for other nodes");

    static final SettingKey<PeerTls.Mode> PEER_TLS = choice(
            "peer.tls",
            PeerTls.Mode.PLAIN,
            PeerTls.Mode.class,
            "whoever has nodes whose network others can read, too; STRICT with security on");

    static final SettingKey<String> SECURITY = new SettingKey<>(
            "security",
            SettingKeys::security,
            "open",
            false,
            "",
            "open, on",
            "whoever listens beyond loopback: on is TLS and logins for every port");
    static final SettingKey<String> ADMIN_FILE = SettingKey.file(
            "admin.file", "whoever sets a cluster up unattended: NAME:PASSWORD of its first administrator");
    static final SettingKey<String> HTTP_TOKEN_FILE = SettingKey.file(
            "http.token.file", "whoever collects metrics with security on: the bearer token for /metrics");
    static final SettingKey<Integer> CONNECTIONS_PER_ADDRESS = whole(
            "connections.per.address",
            0,
            0,
            1_000_000,
            "connections",
            "whoever has many clients behind one address; 0 is no limit, 1000 with security on");

    static final SettingKey<Integer> IO_THREADS =
            whole("io.threads", 8, 1, 256, "threads", "whoever has a disk that gains from more flushes at once");
    static final SettingKey<Integer> COLD_READ_THREADS =
            whole("cold.read.threads", 4, 1, 256, "threads", "whoever has many consumers far behind");
    static final SettingKey<Integer> PARTITION_LOOPS = whole(
            "partition.loops", cores(), 1, 256, "threads", "whoever shares the machine; default: one for each core");
    static final SettingKey<Integer> NETWORK_THREADS = whole(
            "network.threads", cores(), 1, 256, "threads", "whoever shares the machine; default: one for each core");

    static final SettingKey<Long> CHUNK_BUDGET = bytes(
            "chunk.budget.bytes", 64 * MIB, MIB, 64 * GIB, "whoever gives the node more direct memory for producers");
    static final SettingKey<Long> READ_BUDGET = bytes(
            "read.budget.bytes",
            64 * MIB,
            MIB,
            64 * GIB,
            "Direct memory for records that were read and that consumers have not received yet. Raise it for many consumers that read at once.");
    static final SettingKey<Long> TAIL_CACHE =
            bytes("tail.cache.bytes", 64 * MIB, 0, 64 * GIB, "whoever gives the node more direct memory for consumers");
    static final SettingKey<Long> MAX_BATCH = bytes(
            "max.batch.bytes", 8 * MIB, 64 << 10, 64 * MIB, "whoever raises max.message.bytes of a topic above it");

    static final SettingKey<Long> DISK_SOFT =
            bytes("disk.watermark.soft.bytes", 2 * GIB, 0, 1L << 50, "whoever wants to be warned earlier or later");
    static final SettingKey<Long> DISK_HARD =
            bytes("disk.watermark.hard.bytes", GIB, 0, 1L << 50, "whoever has a small disk, or wants a larger reserve");
    static final SettingKey<Integer> DISK_CHECK =
            millis("disk.check.interval.ms", 1000, 10, MAX_MS, "whoever has a small and fast disk");

    static final SettingKey<Integer> RETENTION_CHECK =
            millis("retention.check.interval.ms", 30_000, 10, MAX_MS, "whoever needs space back sooner");
    static final SettingKey<Integer> FLUSH = millis(
            "flush.interval.ms",
            60_000,
            10,
            MAX_MS,
            "whoever has topics with durability=written and wants to lose less with the power");
    static final SettingKey<Integer> CHECKPOINT =
            millis("checkpoint.interval.ms", 5000, 10, MAX_MS, "whoever wants a shorter recovery");

    static final SettingKey<Integer> COMPACTION_CHECK = millis(
            "compaction.check.interval.ms",
            15_000,
            10,
            MAX_MS,
            "whoever has compacted topics that change so fast that it matters");
    static final SettingKey<Long> COMPACTION_RATE = bytes(
            "compaction.bytes.per.second",
            32 * MIB,
            64 << 10,
            64 * GIB,
            "whoever wants compaction to be done sooner, or to leave the disk more to others: read and written");
    static final SettingKey<Long> COMPACTION_KEY_MAP = bytes(
            "compaction.key.map.bytes",
            32 * MIB,
            MIB,
            16 * GIB,
            "whoever has partitions with more keys than a pass takes: 30 bytes of heap for each");
    static final SettingKey<Long> SCRUB_RATE = bytes(
            "scrub.bytes.per.second",
            8 * MIB,
            0,
            64 * GIB,
            "whoever wants rot found sooner, or has no disk time to spare; 0: never");
    static final SettingKey<Integer> SCRUB_INTERVAL =
            millis("scrub.interval.ms", MAX_MS, 10, MAX_MS, "whoever wants everything read again more often");

    static final SettingKey<Integer> HEARTBEAT =
            millis("heartbeat.interval.ms", 500, 10, 60_000, "whoever has a slow network");
    static final SettingKey<Integer> SESSION =
            millis("session.timeout.ms", 3000, 100, 600_000, "whoever sees nodes fenced that were only slow");

    static final SettingKey<Boolean> AUTO_CREATE_TOPICS = SettingKey.flag(
            "auto.create.topics.enable",
            false,
            "Kafka clients that expect a missing topic to be created when they ask for it");

    static final SettingKey<Integer> GROUP_SESSION = millis(
            "group.consumer.session.timeout.ms",
            15_000,
            1000,
            3_600_000,
            "whoever wants partitions of a dead member sooner, or has members that pause");
    static final SettingKey<Integer> GROUP_HEARTBEAT =
            millis("group.consumer.heartbeat.interval.ms", 1000, 100, 60_000, "whoever has many thousands of members");
    static final SettingKey<Integer> GROUP_MEMBERS =
            whole("group.consumer.max.size", 10_000, 1, 1_000_000, "members", "whoever has larger groups");
    static final SettingKey<Integer> OFFSETS_RETENTION = whole(
            "offsets.retention.minutes",
            7 * 24 * 60,
            1,
            10 * 366 * 24 * 60,
            "minutes",
            "whoever stops groups for longer than a week, and wants them to find their positions");
    static final SettingKey<Integer> OFFSETS_CHECK =
            millis("offsets.retention.check.interval.ms", 600_000, 100, MAX_MS, "whoever wants old groups gone sooner");

    static final List<SettingKey<?>> ALL = List.of(
            NODE_ID,
            RACK,
            CLUSTER_ID,
            LOG_LEVEL,
            RAFT_DIRECTORY,
            PEER_BIND,
            PEER_ADVERTISED,
            RAFT_BIND,
            HTTP_BIND,
            CONSOLE_CLIENTS,
            SECURITY,
            TLS_DIRECTORY,
            PEER_TLS,
            ADMIN_FILE,
            HTTP_TOKEN_FILE,
            CONNECTIONS_PER_ADDRESS,
            IO_THREADS,
            COLD_READ_THREADS,
            PARTITION_LOOPS,
            NETWORK_THREADS,
            CHUNK_BUDGET,
            READ_BUDGET,
            TAIL_CACHE,
            MAX_BATCH,
            DISK_SOFT,
            DISK_HARD,
            DISK_CHECK,
            RETENTION_CHECK,
            FLUSH,
            CHECKPOINT,
            COMPACTION_CHECK,
            COMPACTION_RATE,
            COMPACTION_KEY_MAP,
            SCRUB_RATE,
            SCRUB_INTERVAL,
            HEARTBEAT,
            SESSION,
            AUTO_CREATE_TOPICS,
            GROUP_SESSION,
            GROUP_HEARTBEAT,
            GROUP_MEMBERS,
            OFFSETS_RETENTION,
            OFFSETS_CHECK);

    private SettingKeys() {}

    private static int cores() {
        return Runtime.getRuntime().availableProcessors();
    }

    /** Tools that write YAML turn on into true. */
    private static String security(String text) {
        return switch (text.strip().toLowerCase(Locale.ROOT)) {
            case "on", "true", "yes" -> "on";
            case "open", "off", "false", "no" -> "open";
            default -> throw new IllegalArgumentException("must be open or on, but is '" + text + "'");
        };
    }
}
