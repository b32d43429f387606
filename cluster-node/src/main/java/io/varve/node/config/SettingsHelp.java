// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Describes the node settings for {@code varve node settings}, {@code varve config explain} and the manual's reference. */
public final class SettingsHelp {

    /** Stands in place of the default of a setting that must be set. */
    public static final String REQUIRED = "required";

    private static final int WIDTH = 100;
    private static final String INDENT = "    ";

    private static final Entry DIRECTORIES = new Entry(
            "storage.directories",
            REQUIRED,
            "",
            "a list of one path",
            "The directory in which the node stores its partition logs. No other node may use it. Format"
                    + " it with varve node format before the first start.",
            "");
    private static final Entry LISTENERS = new Entry(
            "listeners",
            "[{name: public, bind: \"127.0.0.1:7171\"}]",
            "",
            "a list of {name, protocol, bind, advertised, tls, tls.directory, auth, passwords.without.tls, trusted.proxies, connections.per.address, optional}",
            "The addresses on which the node accepts clients. At least one listener must use gRPC, which"
                    + " the varve command needs. Set it to accept clients from other machines, or Kafka or MQTT clients.",
            "");
    private static final Entry VOTERS = new Entry(
            QuorumSettings.VOTERS,
            "this node alone",
            "",
            "a list of 1, 3 or 5 ID@HOST:RAFT_PORT:PEER_PORT",
            "The voters that form the metadata quorum of a new cluster, and through which a node finds"
                    + " the cluster. Use the same list on every node; a node that is not in it joins as a"
                    + " non-voter. To change the voters of a running cluster, use varve quorum.",
            "");
    private static final Entry TOPIC_DEFAULTS = new Entry(
            "topic.default.CONFIG",
            "",
            "",
            "any topic config",
            "The value of a topic config for the topics that are created through this node without it, as"
                    + " in topic.default.retention.ms: 7d. Existing topics are not affected. Use the same values on"
                    + " every node.",
            "the topic config's own default");

    private static final List<Section> SECTIONS = List.of(
            new Section(
                    "Identity and logging",
                    List.of(
                            of(SettingKeys.NODE_ID),
                            of(SettingKeys.RACK),
                            of(SettingKeys.REPLICA_SELECTOR),
                            of(SettingKeys.CLUSTER_ID),
                            of(SettingKeys.LOG_LEVEL),
                            of(SettingKeys.LOG_FORMAT))),
            new Section(
                    "Storage",
                    List.of(
                            DIRECTORIES,
                            of(SettingKeys.RAFT_DIRECTORY),
                            of(SettingKeys.DISK_SOFT),
                            of(SettingKeys.DISK_HARD),
                            of(SettingKeys.DISK_CHECK),
                            of(SettingKeys.FLUSH),
                            of(SettingKeys.CHECKPOINT),
                            of(SettingKeys.SCRUB_RATE),
                            of(SettingKeys.SCRUB_INTERVAL))),
            new Section(
                    "Listeners and HTTP",
                    List.of(
                            LISTENERS,
                            of(SettingKeys.HTTP_BIND),
                            of(SettingKeys.CONSOLE_ADVERTISED),
                            of(SettingKeys.CONSOLE_CLIENTS),
                            of(SettingKeys.CONSOLE_ACTIONS),
                            of(SettingKeys.CONNECTIONS_PER_ADDRESS))),
            new Section(
                    "Metadata quorum and cluster membership",
                    List.of(
                            VOTERS,
                            of(SettingKeys.RAFT_BIND),
                            of(SettingKeys.PEER_BIND),
                            of(SettingKeys.PEER_ADVERTISED),
                            of(SettingKeys.HEARTBEAT),
                            of(SettingKeys.SESSION),
                            of(SettingKeys.SLOW_THRESHOLD))),
            new Section(
                    "Security",
                    List.of(
                            of(SettingKeys.SECURITY),
                            of(SettingKeys.TLS_DIRECTORY),
                            of(SettingKeys.PEER_TLS),
                            of(CertificateKeys.MAPPING_RULES),
                            of(SettingKeys.ADMIN_FILE),
                            of(SettingKeys.ACL_INITIAL_MODE),
                            of(SettingKeys.HTTP_TOKEN_FILE))),
            new Section(
                    "Single sign-on",
                    OidcKeys.ALL.stream().map(SettingsHelp::of).toList()),
            new Section(
                    "Topics", List.of(TOPIC_DEFAULTS, of(SettingKeys.AUTO_CREATE_TOPICS), of(MemoryKeys.MAX_BATCH))),
            new Section(
                    "Retention and compaction",
                    List.of(
                            of(SettingKeys.RETENTION_CHECK),
                            of(SettingKeys.COMPACTION_CHECK),
                            of(SettingKeys.COMPACTION_RATE),
                            of(SettingKeys.COMPACTION_KEY_MAP))),
            new Section("Producers", List.of(of(MemoryKeys.PRODUCER_MIN_IDLE))),
            new Section("Queues", List.of(of(MemoryKeys.QUEUE_PENDING))),
            new Section(
                    "Memory",
                    List.of(
                            of(MemoryKeys.STATE_MEMORY),
                            of(MemoryKeys.CHUNK_BUDGET),
                            of(MemoryKeys.READ_BUDGET),
                            of(MemoryKeys.TAIL_CACHE))),
            new Section(
                    "Threads",
                    List.of(
                            of(SettingKeys.IO_THREADS),
                            of(SettingKeys.COLD_READ_THREADS),
                            of(SettingKeys.PARTITION_LOOPS),
                            of(SettingKeys.COORDINATOR_LOOPS),
                            of(SettingKeys.NETWORK_THREADS))));

    /** The fields of one element of {@code listeners}. */
    static final Section LISTENER_FIELDS = new Section(
            "Listener fields",
            List.of(
                    new Entry(
                            "listeners[].name",
                            "public",
                            "",
                            "1 to 32 of a-z, 0-9 and -, beginning with a letter",
                            "The name of the listener. It must be unique on this node and the same on every node: a"
                                    + " client is given the advertised addresses of the listeners with the name that it connected"
                                    + " to.",
                            ""),
                    new Entry(
                            "listeners[].protocol",
                            "grpc",
                            "",
                            "grpc, kafka, mqtt, mqtt-ws, schema-registry, http",
                            "The protocol that clients use on this listener. With mqtt-ws, it is MQTT over WebSocket at the path /mqtt. With schema-registry, it is Confluent's REST API. With http, it is Varve's HTTP API for records, keys and queues.",
                            ""),
                    new Entry(
                            "listeners[].bind",
                            REQUIRED,
                            "HOST:PORT",
                            "port 0 to 65535",
                            "The address on which the node listens.",
                            ""),
                    new Entry(
                            "listeners[].advertised",
                            "",
                            "HOST:PORT",
                            "port 0 to 65535",
                            "The address that clients are told to connect to, as in Kafka's advertised.listeners. Set it"
                                    + " when bind is a wildcard such as 0.0.0.0, or behind NAT. Only gRPC and Kafka listeners use it.",
                            "the value of bind"),
                    new Entry(
                            "listeners[].tls",
                            "off",
                            "",
                            "on, off",
                            "Whether the listener accepts only TLS connections.",
                            "off, or on with security: on"),
                    new Entry(
                            "listeners[].tls.directory",
                            "",
                            "path",
                            "a directory",
                            "The directory of tls.crt and tls.key for this listener. Set it to present a different"
                                    + " certificate to these clients. It requires TLS on the listener.",
                            "the node's tls.directory"),
                    new Entry(
                            "listeners[].auth",
                            "none",
                            "",
                            "none, required",
                            "Whether clients must authenticate.",
                            "none, or required with security: on"),
                    new Entry(
                            "listeners[].passwords.without.tls",
                            "off",
                            "",
                            "on, off",
                            "Whether a listener without TLS, other than a gRPC one, checks passwords from other machines, which anyone"
                                    + " on the path can read. Set it for devices without TLS, or behind a load balancer that ends TLS.",
                            ""),
                    new Entry(
                            "listeners[].trusted.proxies",
                            "",
                            "",
                            "a list of IP addresses and networks, such as 10.0.0.0/24",
                            "The load balancers that name their clients to a listener, other than a gRPC one, with the PROXY protocol, version 1"
                                    + " or 2. Each connection from them must begin with a header of at most 2,048 bytes within 5 s,"
                                    + " and a header from any other address is refused. ACLs, limits and logs use the address in"
                                    + " the header, except that a loopback address becomes 0.0.0.0.",
                            "none"),
                    new Entry(
                            "listeners[].connections.per.address",
                            "",
                            "connections",
                            SettingKeys.CONNECTIONS_PER_ADDRESS.range(),
                            "The maximum number of connections from one IP address to this listener; 0 means no limit. They then do"
                                    + " not count towards the node's limit. Set it for devices behind NAT or a load balancer.",
                            "the node's connections.per.address"),
                    new Entry(
                            "listeners[].optional",
                            "false",
                            "",
                            "true, false",
                            "Whether the node starts without this listener when its address cannot be bound.",
                            "")));

    private SettingsHelp() {}

    /**
     * One setting.
     *
     * @param fallback the default value; {@link #REQUIRED} if the setting must be set; empty if there is no fixed value
     * @param unit the unit of the value; empty for none
     * @param allowed the valid values
     * @param description what the setting does and when to change it, in sentences
     * @param defaultNote describes a default that depends on the machine or on other settings; empty if the default is fixed
     */
    public record Entry(
            String name, String fallback, String unit, String allowed, String description, String defaultNote) {

        /** Returns the description, followed by the note on the default if there is one. */
        public String explanation() {
            return defaultNote.isEmpty() ? description : description + " The default is " + defaultNote + ".";
        }

        private String summary() {
            String shown = fallback.isEmpty() ? "\"\"" : fallback;
            String facts = fallback.equals(REQUIRED) ? REQUIRED : "default " + shown;
            return name + ": " + facts + (unit.isEmpty() ? "" : " " + unit) + ", " + allowed;
        }
    }

    /** Settings that serve one purpose. */
    record Section(String title, List<Entry> entries) {}

    static List<Section> sections(Collection<FeatureSettings> features) {
        List<Section> sections = new ArrayList<>(SECTIONS);
        for (FeatureSettings feature : features) {
            int index = sections.stream().map(Section::title).toList().indexOf(feature.before());
            if (index < 0) {
                throw new IllegalArgumentException("no section of the settings has the title " + feature.before());
            }
            List<Entry> entries = feature.keys().stream().map(SettingsHelp::of).toList();
            sections.add(index, new Section(feature.title(), entries));
        }
        return sections;
    }

    /** Returns every setting, in the order of the reference. */
    public static List<Entry> entries(Collection<FeatureSettings> features) {
        return sections(features).stream()
                .flatMap(section -> section.entries().stream())
                .toList();
    }

    /** Returns the names that a configuration may set, apart from the defaults of topic configs. */
    static Set<String> names(Collection<FeatureSettings> features) {
        return Stream.concat(entries(features).stream(), LISTENER_FIELDS.entries().stream())
                .filter(entry -> !entry.equals(TOPIC_DEFAULTS))
                .map(Entry::name)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Returns the output of {@code varve node settings}. */
    public static List<String> lines(Collection<FeatureSettings> features) {
        List<Section> sections = sections(features);
        sections.add(LISTENER_FIELDS);
        List<String> lines = new ArrayList<>();
        for (Section section : sections) {
            if (!lines.isEmpty()) {
                lines.add("");
            }
            lines.add("# " + section.title());
            for (Entry entry : section.entries()) {
                lines.add(entry.summary());
                addWrapped(lines, entry.explanation());
            }
        }
        return lines;
    }

    private static void addWrapped(List<String> lines, String text) {
        int start = 0;
        while (start < text.length()) {
            int limit = start + WIDTH - INDENT.length();
            int space = limit < text.length() ? text.lastIndexOf(' ', limit) : -1;
            int end = space > start ? space : text.length();
            lines.add(INDENT + text.substring(start, end));
            start = end + 1;
        }
    }

    private static Entry of(SettingKey<?> key) {
        String fallback = key.required() ? REQUIRED : NodeSetting.text(key.fallback());
        return new Entry(key.name(), fallback, key.unit(), key.range(), key.description(), key.defaultNote());
    }
}
