// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import io.varve.metadata.access.AccessMode;
import io.varve.node.config.SecurityConfig.ConsoleClients;
import io.varve.proto.NearestName;
import io.varve.record.Sizes;
import io.varve.transport.PeerTls;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Reads a configuration from YAML and from environment variables, which override it. It reports all problems together. <i>Immutable.</i> */
public final class ConfigReader {

    /** Prefix of environment variables; the rest is the key in capitals with {@code _} for {@code .} and {@code -}. */
    public static final String ENVIRONMENT_PREFIX = "VARVE_NODE_";

    private static final String DIRECTORIES = "storage.directories";
    private static final String TOPIC_DEFAULT = "topic.default.";

    private final Map<String, String> environment;
    private final TopicDefaults topicDefaults;
    private final List<FeatureSettings> features;

    /** Validates the topic configs under {@code topic.default.}. */
    public interface TopicDefaults {

        Set<String> names();

        /** Returns what is wrong with the value, as a sentence, or an empty string if the value is valid. */
        String problem(String name, String value);
    }

    public ConfigReader(Map<String, String> environment, TopicDefaults topicDefaults, List<FeatureSettings> features) {
        this.environment = Map.copyOf(environment);
        this.topicDefaults = topicDefaults;
        this.features = List.copyOf(features);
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
        SettingValues values = new SettingValues(given, document.problems(), environment);
        NodeConfig config = take(values);
        values.noteUnknown(knownNames());
        List<String> exposed = config.unprotected(false);
        if (values.problems().isEmpty() && !exposed.isEmpty() && !given.containsKey(SettingKeys.SECURITY.name())) {
            values.problem(
                    "security is not set, and any client that can reach the " + String.join(" or the ", exposed)
                            + " would have full access; set security: on (docs/security.md), or security: open on a network that you trust");
        }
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
                ListenerSettings.take(values, security.isOn(), setting -> values.path(setting.name(), setting)),
                quorum.peerBind(),
                quorum.peerAdvertised(),
                quorum.raftBind(),
                values.take(SettingKeys.HTTP_BIND),
                values.take(SettingKeys.CONSOLE_ADVERTISED));
        var threads = new ThreadsConfig(
                values.take(SettingKeys.IO_THREADS),
                values.take(SettingKeys.COLD_READ_THREADS),
                values.take(SettingKeys.PARTITION_LOOPS),
                values.take(SettingKeys.COORDINATOR_LOOPS),
                values.take(SettingKeys.NETWORK_THREADS));
        MemoryConfig memory = MemoryKeys.take(values);
        if (memory.maxBatchBytes() > memory.chunkBudgetBytes()) {
            values.problem(("max.batch.bytes (%s) must not be above chunk.budget.bytes (%s), because one batch must fit"
                            + " into that budget")
                    .formatted(Sizes.exact(memory.maxBatchBytes()), Sizes.exact(memory.chunkBudgetBytes())));
        }
        var disk = new DiskConfig(
                values.take(SettingKeys.DISK_SOFT),
                values.take(SettingKeys.DISK_HARD),
                values.millis(SettingKeys.DISK_CHECK));
        if (disk.hardFreeBytes() > disk.softFreeBytes()) {
            values.problem(
                    "disk.watermark.hard.bytes (%s) must not be above disk.watermark.soft.bytes (%s): the warning comes first"
                            .formatted(Sizes.exact(disk.hardFreeBytes()), Sizes.exact(disk.softFreeBytes())));
        }
        var timers = new TimersConfig(
                values.millis(SettingKeys.RETENTION_CHECK),
                values.millis(SettingKeys.FLUSH),
                values.millis(SettingKeys.CHECKPOINT),
                values.millis(MemoryKeys.PRODUCER_MIN_IDLE),
                new CompactionConfig(
                        values.millis(SettingKeys.COMPACTION_CHECK),
                        values.take(SettingKeys.COMPACTION_RATE),
                        values.take(SettingKeys.COMPACTION_KEY_MAP)));
        ClusterConfig cluster = cluster(values);
        Map<FeatureSettings, Record> ofFeatures = new LinkedHashMap<>();
        features.forEach(feature -> ofFeatures.put(feature, feature.reader().read(values, storage, memory)));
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
                cluster,
                Collections.unmodifiableMap(ofFeatures));
    }

    private SecurityConfig security(SettingValues values, StorageConfig storage) {
        boolean isOn = values.take(SettingKeys.SECURITY).equals("on");
        AccessMode initialMode = values.take(SettingKeys.ACL_INITIAL_MODE);
        return new SecurityConfig(
                isOn,
                values.within(storage.directory(), "tls", SettingKeys.TLS_DIRECTORY),
                values.take(SettingKeys.PEER_TLS.orElse(isOn ? PeerTls.Mode.STRICT : PeerTls.Mode.PLAIN)),
                file(values, SettingKeys.ADMIN_FILE),
                values.takeRaw(SettingKeys.ACL_INITIAL_MODE.name()) == null ? null : initialMode,
                OidcKeys.take(values, key -> file(values, key)),
                values.take(CertificateKeys.MAPPING_RULES),
                file(values, SettingKeys.HTTP_TOKEN_FILE),
                values.take(SettingKeys.CONNECTIONS_PER_ADDRESS.orElse(isOn ? 1_000 : 0)),
                values.take(SettingKeys.CONSOLE_CLIENTS.orElse(isOn ? ConsoleClients.ANY : ConsoleClients.LOOPBACK)),
                values.take(SettingKeys.CONSOLE_ACTIONS));
    }

    private @Nullable Path file(SettingValues values, SettingKey<String> key) {
        RawSetting given = values.takeRaw(key.name());
        return values.take(key).isEmpty() || given == null ? null : values.path(key.name(), given);
    }

    private StorageConfig storage(SettingValues values) {
        List<RawSetting> directories = values.takeList(DIRECTORIES);
        Path directory = Path.of("");
        if (directories.size() == 1 && !directories.get(0).text().isBlank()) {
            directory = values.path(DIRECTORIES, directories.get(0));
        } else {
            values.problem("%s must be a list of exactly one directory, but has %d"
                    .formatted(DIRECTORIES, directories.size()));
        }
        values.show(DIRECTORIES, directory.toString());
        Path raftDirectory = values.within(directory, "raft", SettingKeys.RAFT_DIRECTORY);
        var scrub = new ScrubConfig(values.take(SettingKeys.SCRUB_RATE), values.millis(SettingKeys.SCRUB_INTERVAL));
        return new StorageConfig(directory, raftDirectory, scrub);
    }

    private ClusterConfig cluster(SettingValues values) {
        var membership = new MembershipConfig(
                values.millis(SettingKeys.HEARTBEAT),
                values.millis(SettingKeys.SESSION),
                values.millis(SettingKeys.SLOW_THRESHOLD));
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
                values.take(SettingKeys.CLUSTER_ID), membership, defaults, values.take(SettingKeys.AUTO_CREATE_TOPICS));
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
        Set<String> names = SettingsHelp.names(features);
        topicDefaults.names().forEach(name -> names.add(TOPIC_DEFAULT + name));
        return names;
    }

    static String variable(String name) {
        return ENVIRONMENT_PREFIX
                + name.toUpperCase(Locale.ROOT).replace('.', '_').replace('-', '_');
    }
}
