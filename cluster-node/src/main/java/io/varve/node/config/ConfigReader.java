// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import io.varve.group.GroupSettings;
import io.varve.node.config.SecurityConfig.ConsoleClients;
import io.varve.proto.NearestName;
import io.varve.proto.UserPath;
import io.varve.transaction.machine.TransactionSettings;
import io.varve.transport.PeerTls;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Reads a configuration: YAML first, then the environment, which wins. Finds all problems before it complains.
 * <i>Immutable.</i>
 */
public final class ConfigReader {

    /** Prefix of environment variables; the rest is the key in capitals with {@code _} for {@code .} and {@code -}. */
    public static final String ENVIRONMENT_PREFIX = "VARVE_NODE_";

    private static final String DIRECTORIES = "storage.directories";
    private static final String TOPIC_DEFAULT = "topic.default.";

    private final Map<String, String> environment;
    private final TopicDefaults topicDefaults;

    /** Validates the topic configs under {@code topic.default.}. */
    public interface TopicDefaults {

        Set<String> names();

        /** Returns what is wrong with the value, as a sentence, or an empty string if the value is valid. */
        String problem(String name, String value);
    }

    public ConfigReader(Map<String, String> environment, TopicDefaults topicDefaults) {
        this.environment = Map.copyOf(environment);
        this.topicDefaults = topicDefaults;
    }

    /** Reads a file in UTF-8. */
    public LoadedConfig readFile(Path file) throws ConfigException {
        try {
            return read(file.getFileName().toString(), Files.readString(file));
        } catch (NoSuchFileException e) {
            throw new ConfigException(List.of("there is no configuration file " + file));
        } catch (CharacterCodingException e) {
            throw new ConfigException(List.of("the configuration file %s is not UTF-8".formatted(file)));
        } catch (IOException e) {
            String why = Files.isDirectory(file) ? "it is a directory" : "it cannot be read: " + e.getMessage();
            throw new ConfigException(List.of("cannot use %s as the configuration file: %s".formatted(file, why)));
        }
    }

    /** Reads a document; the name is for messages. */
    public LoadedConfig read(String fileName, String yaml) throws ConfigException {
        YamlSettings document = YamlSettings.read(fileName, yaml);
        Map<String, RawSetting> given = new LinkedHashMap<>(document.settings());
        overrideFromEnvironment(given);
        SettingValues values = new SettingValues(given, document.problems());
        NodeConfig config = take(values);
        values.noteUnknown(knownNames());
        if (!values.problems().isEmpty()) {
            throw new ConfigException(values.problems());
        }
        return new LoadedConfig(config, values.effective());
    }

    private NodeConfig take(SettingValues values) {
        var identity = new IdentityConfig(
                values.take(SettingKeys.NODE_ID),
                values.take(SettingKeys.RACK),
                values.take(SettingKeys.REPLICA_SELECTOR));
        var logging = new LoggingConfig(values.take(SettingKeys.LOG_LEVEL), values.take(SettingKeys.LOG_FORMAT));
        var quorum = QuorumSettings.take(values, identity.id());
        var storage = storage(values);
        var security = security(values, storage);
        var network = new NetworkConfig(
                ListenerSettings.take(values, security.isOn(), setting -> path(values, setting.name(), setting)),
                quorum.peerBind(),
                quorum.peerAdvertised(),
                quorum.raftBind(),
                values.take(SettingKeys.HTTP_BIND));
        var threads = new ThreadsConfig(
                values.take(SettingKeys.IO_THREADS),
                values.take(SettingKeys.COLD_READ_THREADS),
                values.take(SettingKeys.PARTITION_LOOPS),
                values.take(SettingKeys.NETWORK_THREADS));
        MemoryConfig memory = MemoryKeys.take(values);
        if (memory.maxBatchBytes() > memory.chunkBudgetBytes()) {
            values.problem(("max.batch.bytes (%d) must not be above chunk.budget.bytes (%d), because one batch must fit"
                            + " into that budget")
                    .formatted(memory.maxBatchBytes(), memory.chunkBudgetBytes()));
        }
        var disk = new DiskConfig(
                values.take(SettingKeys.DISK_SOFT),
                values.take(SettingKeys.DISK_HARD),
                millis(values, SettingKeys.DISK_CHECK));
        if (disk.hardFreeBytes() > disk.softFreeBytes()) {
            values.problem(
                    "disk.watermark.hard.bytes (%d) must not be above disk.watermark.soft.bytes (%d): the warning comes first"
                            .formatted(disk.hardFreeBytes(), disk.softFreeBytes()));
        }
        var timers = new TimersConfig(
                millis(values, SettingKeys.RETENTION_CHECK),
                millis(values, SettingKeys.FLUSH),
                millis(values, SettingKeys.CHECKPOINT),
                millis(values, MemoryKeys.PRODUCER_MIN_IDLE),
                new CompactionConfig(
                        millis(values, SettingKeys.COMPACTION_CHECK),
                        values.take(SettingKeys.COMPACTION_RATE),
                        values.take(SettingKeys.COMPACTION_KEY_MAP)));
        return new NodeConfig(
                identity,
                logging,
                storage,
                network,
                security,
                threads,
                memory,
                disk,
                timers,
                quorum.quorum(),
                cluster(values, memory));
    }

    private SecurityConfig security(SettingValues values, StorageConfig storage) {
        boolean isOn = values.take(SettingKeys.SECURITY).equals("on");
        return new SecurityConfig(
                isOn,
                within(storage.directory(), "tls", values, SettingKeys.TLS_DIRECTORY),
                values.take(SettingKeys.PEER_TLS.orElse(isOn ? PeerTls.Mode.STRICT : PeerTls.Mode.PLAIN)),
                file(values, SettingKeys.ADMIN_FILE),
                OidcKeys.take(values, key -> file(values, key)),
                values.take(CertificateKeys.MAPPING_RULES),
                file(values, SettingKeys.HTTP_TOKEN_FILE),
                values.take(SettingKeys.CONNECTIONS_PER_ADDRESS.orElse(isOn ? 1_000 : 0)),
                values.take(SettingKeys.CONSOLE_CLIENTS.orElse(isOn ? ConsoleClients.ANY : ConsoleClients.LOOPBACK)),
                values.take(SettingKeys.CONSOLE_ACTIONS));
    }

    private @Nullable Path file(SettingValues values, SettingKey<String> key) {
        RawSetting given = values.takeRaw(key.name());
        return values.take(key).isEmpty() || given == null ? null : path(values, key.name(), given);
    }

    private StorageConfig storage(SettingValues values) {
        List<RawSetting> directories = values.takeList(DIRECTORIES);
        Path directory = Path.of("");
        if (directories.size() == 1 && !directories.get(0).text().isBlank()) {
            directory = path(values, DIRECTORIES, directories.get(0));
        } else {
            values.problem("%s must be a list of exactly one directory, but has %d"
                    .formatted(DIRECTORIES, directories.size()));
        }
        values.show(DIRECTORIES, directory.toString());
        Path raftDirectory = within(directory, "raft", values, SettingKeys.RAFT_DIRECTORY);
        var scrub = new ScrubConfig(values.take(SettingKeys.SCRUB_RATE), millis(values, SettingKeys.SCRUB_INTERVAL));
        var mirror = new MirrorConfig(
                within(directory, "mirror-sources", values, MirrorConfig.SOURCES_DIRECTORY),
                values.take(MirrorConfig.ALLOW_BOOTSTRAP));
        return new StorageConfig(directory, raftDirectory, mirror, scrub, RemoteKeys.take(values));
    }

    /** A directory that is in the storage directory unless somebody says where else. */
    private Path within(Path directory, String name, SettingValues values, SettingKey<String> key) {
        RawSetting given = values.takeRaw(key.name());
        values.take(key);
        Path chosen =
                given == null || given.text().isBlank() ? directory.resolve(name) : path(values, key.name(), given);
        values.show(key.name(), chosen.toString());
        return chosen;
    }

    /** Relative paths begin at the working directory. */
    private Path path(SettingValues values, String name, RawSetting setting) {
        try {
            return UserPath.of(setting.text(), environment).toAbsolutePath().normalize();
        } catch (IllegalArgumentException e) {
            values.problem("%s %s (in %s)".formatted(name, e.getMessage(), setting.origin()));
            return Path.of("");
        }
    }

    private ClusterConfig cluster(SettingValues values, MemoryConfig memory) {
        var membership = new MembershipConfig(
                millis(values, SettingKeys.HEARTBEAT),
                millis(values, SettingKeys.SESSION),
                millis(values, SettingKeys.SLOW_THRESHOLD));
        if (membership.heartbeatInterval().multipliedBy(2).compareTo(membership.sessionTimeout()) > 0) {
            values.problem("session.timeout.ms (%d) must be at least twice heartbeat.interval.ms (%d)"
                    .formatted(
                            membership.sessionTimeout().toMillis(),
                            membership.heartbeatInterval().toMillis()));
        }
        Map<String, String> defaults = new TreeMap<>();
        values.takePrefix(TOPIC_DEFAULT).forEach((name, setting) -> {
            defaults.put(name, setting.text());
            values.show(setting.name(), setting.text());
            if (!topicDefaults.names().contains(name)) {
                values.problem("%s is not a setting (in %s)%s"
                        .formatted(
                                setting.name(),
                                setting.origin(),
                                NearestName.ofSetting(name, topicDefaults.names())
                                        .map(near -> "; did you mean " + TOPIC_DEFAULT + near + "?")
                                        .orElse("")));
            } else if (!topicDefaults.problem(name, setting.text()).isEmpty()) {
                values.problem("%s: %s (in %s)"
                        .formatted(setting.name(), topicDefaults.problem(name, setting.text()), setting.origin()));
            }
        });
        return new ClusterConfig(
                values.take(SettingKeys.CLUSTER_ID),
                membership,
                defaults,
                values.take(SettingKeys.AUTO_CREATE_TOPICS),
                groups(values),
                transactions(values),
                MqttKeys.take(values, memory.baseBatchBytes()));
    }

    private static TransactionSettings transactions(SettingValues values) {
        TransactionSettings fixed = TransactionSettings.DEFAULT;
        return new TransactionSettings(
                millis(values, SettingKeys.TRANSACTION_MAX_TIMEOUT),
                fixed.idExpiry(),
                fixed.expiryCheck(),
                fixed.idsPerShard());
    }

    private static GroupSettings groups(SettingValues values) {
        var groups = new GroupSettings(
                millis(values, SettingKeys.GROUP_SESSION),
                millis(values, SettingKeys.GROUP_HEARTBEAT),
                Duration.ofMinutes(values.take(SettingKeys.OFFSETS_RETENTION)),
                millis(values, SettingKeys.OFFSETS_CHECK),
                values.take(SettingKeys.GROUP_MEMBERS));
        if (groups.heartbeatInterval().multipliedBy(2).compareTo(groups.sessionTimeout()) > 0) {
            values.problem(
                    "group.consumer.session.timeout.ms (%d) must be at least twice group.consumer.heartbeat.interval.ms (%d)"
                            .formatted(
                                    groups.sessionTimeout().toMillis(),
                                    groups.heartbeatInterval().toMillis()));
        }
        return groups;
    }

    private void overrideFromEnvironment(Map<String, RawSetting> given) {
        Map<String, String> byVariable = new TreeMap<>();
        for (String name : knownNames()) {
            if (!name.contains("[")) {
                byVariable.put(variable(name), name);
            }
        }
        new TreeMap<>(environment).forEach((variable, text) -> {
            if (variable.startsWith(ENVIRONMENT_PREFIX)) {
                String name = byVariable.getOrDefault(
                        variable,
                        variable.substring(ENVIRONMENT_PREFIX.length())
                                .toLowerCase(Locale.ROOT)
                                .replace('_', '.'));
                given.keySet().removeIf(other -> other.startsWith(name + "["));
                given.put(name, new RawSetting(name, text, variable));
            }
        });
    }

    private Set<String> knownNames() {
        Set<String> names = new TreeSet<>(ListenerSettings.NAMES);
        SettingKeys.ALL.forEach(key -> names.add(key.name()));
        topicDefaults.names().forEach(name -> names.add(TOPIC_DEFAULT + name));
        MemoryKeys.ALL.forEach(key -> names.add(key.name()));
        MqttKeys.ALL.forEach(key -> names.add(key.name()));
        names.add(MqttKeys.ORIGINS);
        MirrorConfig.KEYS.forEach(key -> names.add(key.name()));
        RemoteKeys.ALL.forEach(key -> names.add(key.name()));
        names.add(CertificateKeys.MAPPING_RULES.name());
        OidcKeys.ALL.forEach(key -> names.add(key.name()));
        names.add(DIRECTORIES);
        names.add("listeners");
        names.add(QuorumSettings.VOTERS);
        return names;
    }

    static String variable(String name) {
        return ENVIRONMENT_PREFIX
                + name.toUpperCase(Locale.ROOT).replace('.', '_').replace('-', '_');
    }

    private static Duration millis(SettingValues values, SettingKey<Integer> key) {
        return Duration.ofMillis(values.take(key));
    }
}
