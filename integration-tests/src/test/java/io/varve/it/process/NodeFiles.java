// SPDX-License-Identifier: Apache-2.0
package io.varve.it.process;

import io.varve.proto.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Where a node under test keeps its things, and the ports that it keeps through restarts. <i>Immutable.</i>
 *
 * @param workDirectory for the configuration and what the processes print; on a disk that does not fail
 * @param dataDirectory for logs and metadata; may be on a {@link LoopDisk}
 * @param settings more lines of node.yaml, or others instead of those that a lone node has
 */
public record NodeFiles(
        Path workDirectory,
        Path dataDirectory,
        int publicPort,
        int raftPort,
        int httpPort,
        Map<String, String> settings) {
    private static final String LOOPBACK = "127.0.0.1";
    private static final int PORTS = 3;

    public static NodeFiles in(Path workDirectory, Path dataDirectory) {
        return on(Ports.run(PORTS), workDirectory, dataDirectory);
    }

    /** With three ports from the given one on. */
    public static NodeFiles on(int portBase, Path workDirectory, Path dataDirectory) {
        return new NodeFiles(workDirectory, dataDirectory, portBase, portBase + 1, portBase + 2, Map.of());
    }

    /** The same with one setting more. */
    public NodeFiles with(String key, Object value) {
        return with(Map.of(key, value));
    }

    public NodeFiles with(Map<String, Object> more) {
        Map<String, String> all = new LinkedHashMap<>(settings);
        more.forEach((key, value) -> all.put(key, String.valueOf(value)));
        return new NodeFiles(workDirectory, dataDirectory, publicPort, raftPort, httpPort, all);
    }

    /** The same with disk watermarks that never bind. */
    public NodeFiles withoutWatermarks() {
        return with("disk.watermark.soft.bytes", 0).with("disk.watermark.hard.bytes", 0);
    }

    /** The same with a way in for Kafka's clients at this port. */
    public NodeFiles withKafka(int port) {
        return withListener("kafka", port);
    }

    /** Adds listeners for MQTT over TCP and over WebSocket, on free ports. */
    public NodeFiles withMqtt() {
        int port = Ports.run(2);
        return withListener("mqtt", port).withListener("mqtt-ws", port + 1);
    }

    /** Adds the schema registry's REST listener, on a free port. */
    public NodeFiles withSchemaRegistry() {
        return withListener("schema-registry", Ports.run(1));
    }

    public String schemaRegistryUrl() {
        return "http://" + LOOPBACK + ":" + portOf("schema-registry");
    }

    public NodeFiles withHttpApi() {
        return withListener("http", Ports.run(1));
    }

    public String httpApiUrl() {
        return "http://" + LOOPBACK + ":" + portOf("http");
    }

    public String kafkaBootstrap() {
        return LOOPBACK + ":" + portOf("kafka");
    }

    public int mqttPort() {
        return portOf("mqtt");
    }

    public int mqttWebSocketPort() {
        return portOf("mqtt-ws");
    }

    private NodeFiles withListener(String protocol, int port) {
        String others = listeners().substring(0, listeners().lastIndexOf(']'));
        return with("listeners", others + ", " + upToPort(protocol) + port + "\"}]");
    }

    private int portOf(String protocol) {
        Matcher port =
                Pattern.compile(Pattern.quote(upToPort(protocol)) + "(\\d+)").matcher(listeners());
        if (!port.find()) {
            throw new IllegalStateException("there is no " + protocol + " listener in " + listeners());
        }
        return Integer.parseInt(port.group(1));
    }

    private static String upToPort(String protocol) {
        return "{name: %s, protocol: %s, bind: \"%s:".formatted(protocol, protocol, LOOPBACK);
    }

    private String listeners() {
        return settings.getOrDefault(
                "listeners",
                "[{name: public, bind: %s, advertised: %s}]".formatted(quoted(bootstrap()), quoted(bootstrap())));
    }

    /** The same with its data elsewhere. */
    public NodeFiles dataIn(Path directory) {
        return new NodeFiles(workDirectory, directory, publicPort, raftPort, httpPort, settings);
    }

    public String bootstrap() {
        return LOOPBACK + ":" + publicPort;
    }

    /** Returns the token with which a client logs in as the owner of the running node. */
    public String ownerToken() throws IOException {
        return Files.readAllLines(dataDirectory.resolve("owner")).get(2).substring("token=".length());
    }

    /** Writes node.yaml and returns its path. */
    Path writeConfiguration() throws IOException {
        Map<String, String> lines = new LinkedHashMap<>();
        lines.put("node.id", "1");
        lines.put("storage.directories", "[" + quoted(dataDirectory.toString()) + "]");
        lines.put("peer.bind", quoted(LOOPBACK + ":0"));
        lines.put("raft.bind", quoted(LOOPBACK + ":" + raftPort));
        lines.put("http.bind", quoted(LOOPBACK + ":" + httpPort));
        lines.put("listeners", listeners());
        lines.putAll(settings);
        StringBuilder yaml = new StringBuilder();
        lines.forEach(
                (key, value) -> yaml.append(key).append(": ").append(value).append('\n'));
        return Files.writeString(workDirectory.resolve("node.yaml"), yaml);
    }

    private static String quoted(String text) {
        return '"' + text + '"';
    }
}
