// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import static io.varve.node.config.SettingKey.MAX_MS;
import static io.varve.node.config.SettingKey.address;
import static io.varve.node.config.SettingKey.bytes;
import static io.varve.node.config.SettingKey.choice;
import static io.varve.node.config.SettingKey.millis;
import static io.varve.node.config.SettingKey.whole;

import io.varve.broker.data.ReplicaSelector;
import io.varve.coordinator.CoordinatorLoops;
import io.varve.metadata.access.AccessMode;
import io.varve.node.config.LoggingConfig.LogLevel;
import io.varve.node.config.SecurityConfig.ConsoleClients;
import io.varve.transport.PeerTls;
import java.util.Locale;
import java.util.Optional;

/** The scalar settings, except {@link MemoryKeys} and those of features. Lists are read by {@link ListenerSettings} and {@link ConfigReader}. */
final class SettingKeys {

    private static final long MIB = 1L << 20;
    private static final long GIB = 1L << 30;

    static final SettingKey<Integer> NODE_ID = whole(
                    "node.id",
                    1,
                    1,
                    Integer.MAX_VALUE,
                    "",
                    "The id of this node. It must be unique in the cluster, and it cannot change after the"
                            + " storage directory is formatted.")
            .asRequired();
    static final SettingKey<String> RACK = new SettingKey<>(
            "node.rack",
            String::strip,
            "",
            false,
            "",
            "any text",
            "The rack or availability zone of this node. Topic creation and reassignment plans spread the"
                    + " replicas of a partition across racks. Set it on every node: if one node has no rack, all"
                    + " nodes count as one rack.");
    static final SettingKey<ReplicaSelector> REPLICA_SELECTOR = choice(
            "replica.selector",
            ReplicaSelector.LEADER,
            ReplicaSelector.class,
            "Where consumers read the partitions that this node leads. With RACK, a consumer that names its rack"
                    + " is sent to an in-sync replica with the same node.rack, if there is one. It corresponds to"
                    + " Kafka's replica.selector.class.");
    static final SettingKey<String> CLUSTER_ID = new SettingKey<>(
                    "cluster.id",
                    String::strip,
                    "",
                    false,
                    "",
                    "22 characters of URL-safe base64",
                    "The id of the cluster, which varve node format uses unless --cluster-id is given. When it is"
                            + " set, the node refuses to start on a storage directory of another cluster.")
            .withDefaultNote("the id in the storage directory");
    static final SettingKey<LogLevel> LOG_LEVEL = choice(
            "log.level",
            LogLevel.INFO,
            LogLevel.class,
            "The level of the node's own log messages, which go to standard output. Set it to DEBUG while"
                    + " you investigate a problem.");
    static final SettingKey<LoggingConfig.LogFormat> LOG_FORMAT = choice(
            "log.format",
            LoggingConfig.LogFormat.TEXT,
            LoggingConfig.LogFormat.class,
            "The format of the log. JSON writes one object per line, for log collectors.");

    static final SettingKey<String> RAFT_DIRECTORY = SettingKey.directory(
                    "raft.directory",
                    "The directory of the metadata quorum's Raft log and snapshots. Set it before you format the"
                            + " node to put the metadata log on a separate disk.")
            .withDefaultNote("raft/ in the storage directory");

    static final SettingKey<HostPort> PEER_BIND = address(
            "peer.bind",
            new HostPort("127.0.0.1", 7172),
            "The address on which this node listens for other nodes: replication, heartbeats and"
                    + " forwarded requests. Change it when the nodes run on several machines, and make the port"
                    + " reachable only by the other nodes.");
    static final SettingKey<Optional<HostPort>> PEER_ADVERTISED = new SettingKey<Optional<HostPort>>(
                    "peer.advertised",
                    text -> Optional.of(HostPort.parse(text)),
                    Optional.empty(),
                    false,
                    "HOST:PORT",
                    "port 0 to 65535",
                    "The address that other nodes use to connect to this node's peer port. Set it when that"
                            + " differs from peer.bind, for example on a non-voter that binds 0.0.0.0, or behind NAT.")
            .withDefaultNote("this node's entry in quorum.voters, or else peer.bind");
    static final SettingKey<HostPort> RAFT_BIND = address(
            "raft.bind",
            new HostPort("127.0.0.1", 7173),
            "The address on which this node listens for the other voters of the metadata quorum, if it is"
                    + " a voter. Change it when the voters run on several machines, and make the port reachable"
                    + " only by the other nodes.");
    static final SettingKey<HostPort> HTTP_BIND = address(
            "http.bind",
            new HostPort("127.0.0.1", 7180),
            "The address of the HTTP endpoint, which serves /metrics, /health/live, /health/ready and the"
                    + " console. Change it when Prometheus or health probes run on another machine.");

    static final SettingKey<Optional<HostPort>> CONSOLE_ADVERTISED = new SettingKey<Optional<HostPort>>(
                    "console.advertised",
                    text -> Optional.of(HostPort.parse(text)),
                    Optional.empty(),
                    false,
                    "HOST:PORT",
                    "port 0 to 65535",
                    "The address at which browsers reach this node's console. Another node's console links to it when"
                            + " that node fails. Set it when a container or a proxy changes the address.")
            .withDefaultNote("http.bind, with the host of the first listener instead of a wildcard");

    static final SettingKey<ConsoleClients> CONSOLE_CLIENTS = choice(
                    "console.clients",
                    ConsoleClients.LOOPBACK,
                    ConsoleClients.class,
                    "The client addresses from which the console accepts requests. Set it to ANY in a container,"
                            + " because a port that Docker publishes does not arrive on loopback.")
            .withDefaultNote("LOOPBACK, or ANY with security: on");

    static final SettingKey<Boolean> CONSOLE_ACTIONS = SettingKey.flag(
            "console.actions",
            false,
            "Whether this node's console can manage topics, produce records, reset offsets, redrive dead letters"
                    + " and abort transactions. Each action needs the user's own permission, and is audited.");

    static final SettingKey<String> TLS_DIRECTORY = SettingKey.directory(
                    "tls.directory",
                    "The directory of the node's certificate (tls.crt), its private key (tls.key) and the cluster's CA"
                            + " certificates (ca.crt). The node reloads these files without a restart. Set it when the"
                            + " certificates are mounted elsewhere.")
            .withDefaultNote("tls/ in the storage directory");

    static final SettingKey<PeerTls.Mode> PEER_TLS = choice(
                    "peer.tls",
                    PeerTls.Mode.PLAIN,
                    PeerTls.Mode.class,
                    "Whether connections between nodes use mTLS. PLAIN connects in plaintext, MIXED connects with TLS,"
                            + " and both accept either kind of connection if the node has a certificate. STRICT uses and"
                            + " accepts only TLS. Use MIXED during the rolling restart that enables TLS.")
            .withDefaultNote("PLAIN, or STRICT with security: on");

    static final SettingKey<String> SECURITY = new SettingKey<>(
                    "security",
                    SettingKeys::security,
                    "open",
                    false,
                    "",
                    "open, on",
                    "With on, every port uses TLS and requires authentication, unless peer.tls or a listener's"
                            + " own tls or auth field overrides that. The health checks need no authentication. Set it to"
                            + " on before the node listens beyond loopback, or to open if every client that can reach it may have full access.")
            .withDefaultNote("open on loopback; beyond it, the setting is required");
    static final SettingKey<AccessMode> ACL_INITIAL_MODE = choice(
            "acl.initial.mode",
            AccessMode.ENFORCE,
            AccessMode.class,
            "The ACL mode that a node with security: on gives a cluster that has none yet. Afterwards it is ignored, and only"
                    + " varve acl mode changes the mode. Use OBSERVE to secure a stopped cluster whose clients have no ACLs yet.");
    static final SettingKey<String> ADMIN_FILE = SettingKey.file(
            "admin.file",
            "A file whose first line is NAME:PASSWORD. If the cluster has no users, the node creates this"
                    + " user as a super user; otherwise it ignores the file. Set it for an unattended installation.");
    static final SettingKey<String> HTTP_TOKEN_FILE = SettingKey.file(
            "http.token.file",
            "A file whose first line is the bearer token for /metrics and for the details of"
                    + " /health/ready. It applies only with security: on, where metrics cannot be scraped without"
                    + " it. The token can be replaced without a restart.");
    static final SettingKey<Integer> CONNECTIONS_PER_ADDRESS = whole(
                    "connections.per.address",
                    0,
                    0,
                    1_000_000,
                    "connections",
                    "The maximum number of connections from one IP address to all client listeners together; 0 means"
                            + " no limit. The node closes further connections. Raise it when many clients share an"
                            + " address, such as behind NAT or a proxy, or give their listener a limit of its own.")
            .withDefaultNote("0, or 1000 with security: on");

    static final SettingKey<Integer> IO_THREADS = whole(
                    "io.threads",
                    Math.max(8, cores()),
                    1,
                    256,
                    "threads",
                    "The number of threads that write and flush partition logs. Raise it for a disk that benefits"
                            + " from more concurrent flushes.")
            .withDefaultNote("one per core, and at least 8");
    static final SettingKey<Integer> COLD_READ_THREADS = whole(
                    "cold.read.threads",
                    Math.max(4, cores() / 2),
                    1,
                    256,
                    "threads",
                    "The number of threads that read records from disk when they are not in the tail cache. Raise it"
                            + " when many consumers are far behind. Consumers have this many threads, and replication has"
                            + " as many of its own.")
            .withDefaultNote("one per two cores, and at least 4");
    static final SettingKey<Integer> PARTITION_LOOPS = whole(
                    "partition.loops",
                    cores(),
                    1,
                    256,
                    "threads",
                    "The number of event loops among which this node's replicas are divided. The loops run on the"
                            + " network threads. Lower it when the node shares its machine.")
            .withDefaultNote("one per core");
    static final SettingKey<Integer> COORDINATOR_LOOPS = whole(
                    "coordinator.loops",
                    Math.clamp(
                            Math.min(cores() / 2, MemoryPlan.CURRENT.heapBytes() / (96 * MIB)),
                            1,
                            CoordinatorLoops.LOOPS_MAX),
                    1,
                    CoordinatorLoops.LOOPS_MAX,
                    "threads",
                    "The number of threads among which the node divides its consumer groups. Transactions, queues and"
                            + " MQTT sessions each have as many. Lower it when the node shares its machine.")
            .withDefaultNote("one per two cores and per 96 MiB of heap, from 1 to 16");
    static final SettingKey<Integer> NETWORK_THREADS = whole(
                    "network.threads",
                    cores(),
                    1,
                    256,
                    "threads",
                    "The number of threads that serve connections and run the partition loops. The pool that"
                            + " handles admin requests is twice as large. Lower it when the node shares its machine.")
            .withDefaultNote("one per core");

    static final SettingKey<Long> DISK_SOFT = bytes(
            "disk.watermark.soft.bytes",
            2 * GIB,
            0,
            1L << 50,
            "When the storage directory's disk has less free space than this, the node reports"
                    + " DISK_NEARLY_FULL and throttles producers, by up to one second per response at the hard"
                    + " watermark. Raise it to be warned earlier.");
    static final SettingKey<Long> DISK_HARD = bytes(
            "disk.watermark.hard.bytes",
            GIB,
            0,
            1L << 50,
            "When the storage directory's disk has less free space than this, the node refuses appends"
                    + " with DISK_FULL, until the free space is one eighth above it again. It must not exceed"
                    + " disk.watermark.soft.bytes. Lower it for a small disk, or raise it for a larger reserve.");
    static final SettingKey<Integer> DISK_CHECK = millis(
            "disk.check.interval.ms",
            1000,
            10,
            MAX_MS,
            "How often the node measures the free disk space. Lower it for a small, fast disk that can"
                    + " fill up between two checks.");

    static final SettingKey<Integer> RETENTION_CHECK = millis(
            "retention.check.interval.ms",
            30_000,
            10,
            MAX_MS,
            "How often the node deletes the segments that are past their topic's retention. Lower it to"
                    + " reclaim disk space sooner.");
    static final SettingKey<Integer> FLUSH = millis(
            "flush.interval.ms",
            60_000,
            10,
            MAX_MS,
            "How often the node flushes (fdatasync) the logs of topics with durability=written. Lower it"
                    + " to lose fewer of their records in a power failure. Other topics are flushed before each"
                    + " acknowledgement.");
    static final SettingKey<Integer> CHECKPOINT = millis(
            "checkpoint.interval.ms",
            5000,
            10,
            MAX_MS,
            "How often the node writes the high watermarks, recovery points and log start offsets of its"
                    + " logs to disk. Lower it to shorten log recovery after a crash.");

    static final SettingKey<Integer> COMPACTION_CHECK = millis(
            "compaction.check.interval.ms",
            15_000,
            10,
            MAX_MS,
            "How often the node looks for logs that are due for compaction. Lower it for compacted topics"
                    + " whose keys are overwritten very quickly.");
    static final SettingKey<Long> COMPACTION_RATE = bytes(
            "compaction.bytes.per.second",
            64 * GIB,
            64 << 10,
            64 * GIB,
            "The maximum rate at which compaction reads and writes, both counted together. Compaction"
                    + " yields to the producers of this node's leaders by itself, so few nodes need this limit.");
    static final SettingKey<Long> COMPACTION_KEY_MAP = bytes(
                    "compaction.key.map.bytes",
                    Math.min(512 * MIB, Math.max(32 * MIB, MemoryPlan.CURRENT.heapBytes() / 16)),
                    MIB,
                    16 * GIB,
                    "The heap memory for the key map of a compaction pass, which needs 30 bytes per key. A"
                            + " partition with more uncompacted keys needs a scratch file of 24 bytes per record, or else several passes."
                            + " A pass takes at most half of the unused state memory, or else 4 MiB.")
            .withDefaultNote("1/16 of the heap, from 32 to 512 MiB");
    static final SettingKey<Long> SCRUB_RATE = bytes(
            "scrub.bytes.per.second",
            8 * MIB,
            0,
            64 * GIB,
            "The maximum rate at which the scrubber rereads the logs to detect corruption; 0"
                    + " disables scrubbing. Raise it to detect corruption sooner, or lower it on a busy disk.");
    static final SettingKey<Integer> SCRUB_INTERVAL = millis(
            "scrub.interval.ms",
            MAX_MS,
            10,
            MAX_MS,
            "The pause between the end of one scrub pass over all logs and the start of the next. Lower"
                    + " it to check the data more often.");

    static final SettingKey<Integer> HEARTBEAT = millis(
            "heartbeat.interval.ms",
            500,
            10,
            60_000,
            "How often the node sends a heartbeat to the controller. It must be at most half of"
                    + " session.timeout.ms. On a slow network, raise both.");
    static final SettingKey<Integer> SESSION = millis(
            "session.timeout.ms",
            3000,
            100,
            600_000,
            "How long the controller waits for a node's heartbeat before it fences the node and moves its"
                    + " partition leaderships. Use the same value on every node. Raise it if nodes are fenced when"
                    + " they are only slow. The timeouts of replication and Raft grow in proportion, so"
                    + " every failover takes longer.");
    static final SettingKey<Integer> SLOW_THRESHOLD = millis(
            "slow.node.threshold.ms",
            50,
            0,
            60_000,
            "A node whose disk flushes or network round trips persistently take this long, and four times as long as"
                    + " on other nodes, loses its leaderships and leaves the ISRs that can spare it. Use the same value"
                    + " on every node. Raise it if some nodes are slower by design, and give distant ones their"
                    + " own node.rack; 0 disables it.");

    static final SettingKey<Boolean> AUTO_CREATE_TOPICS = SettingKey.flag(
            "auto.create.topics.enable",
            false,
            "Whether the node creates a missing topic when a Kafka client requests its metadata. The gRPC"
                    + " API never creates a topic on demand. Enable it on every node for applications that rely on"
                    + " this Kafka behaviour.");

    private SettingKeys() {}

    private static int cores() {
        return Runtime.getRuntime().availableProcessors();
    }

    /** Accepts booleans too, because tools that write YAML turn {@code on} into {@code true}. */
    private static String security(String text) {
        return switch (text.strip().toLowerCase(Locale.ROOT)) {
            case "on", "true", "yes" -> "on";
            case "open", "off", "false", "no" -> "open";
            default -> throw new IllegalArgumentException("must be open or on, but is '" + text + "'");
        };
    }
}
