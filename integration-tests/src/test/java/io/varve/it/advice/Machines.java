// SPDX-License-Identifier: Apache-2.0
package io.varve.it.advice;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.VarveClient;
import io.varve.it.process.ClusterProcesses;
import io.varve.it.process.NodeProcess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What an operator, or a fault, does on the machines of a cluster's nodes. <i>Confined to one thread.</i> */
record Machines(ClusterProcesses nodes) {
    Operator at(int node) {
        return new Operator(nodes.files(node).bootstrap());
    }

    /**
     * Starts a node through the launcher, which derives its limits from {@code VARVE_MEMORY}, and returns at once.
     *
     * @param variables each as NAME=VALUE
     */
    void launch(int node, String... variables) throws IOException {
        Path hosts = nodes.files(node).workDirectory().resolve("hosts"); // See LoopbackNetwork.
        Path script = Files.writeString(
                nodes.files(node).workDirectory().resolve("launch"),
                "#!/bin/sh\nexec env 'VARVE_JAVA_OPTS=%s' %s '%s/varve' \"$@\"\n"
                        .formatted(
                                NodeProcess.C1_ONLY + (Files.exists(hosts) ? " -Djdk.net.hosts.file=" + hosts : ""),
                                Stream.of(variables).map(one -> "'" + one + "'").collect(Collectors.joining(" ")),
                                System.getProperty("varve.sources")));
        nodes.launch(node, Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------")));
    }

    void start(int node, String... variables) throws IOException {
        launch(node, variables);
        nodes.process(node).awaitReady();
    }

    /** Sends SIGTERM, and also waits for a node whose graceful shutdown times out. */
    void restart(int node, String... variables) throws IOException {
        nodes.process(node).terminate();
        nodes.awaitEnd(node);
        start(node, variables);
    }

    String output(int node) throws IOException {
        return Files.readString(nodes.files(node).workDirectory().resolve("node.log"));
    }

    /** Returns the directory of a replica. */
    Path log(int node, String topic, int partition) {
        try (VarveClient client = nodes.client()) {
            String id = client.admin().describeTopic(topic).join().topicId();
            return nodes.files(node).dataDirectory().resolve("logs").resolve(id + "-" + partition);
        }
    }

    static List<Path> segments(Path log) throws IOException {
        try (Stream<Path> files = Files.list(log)) {
            return files.filter(file -> file.toString().endsWith(".log"))
                    .sorted()
                    .toList();
        }
    }

    /** Flips a bit in the last occurrence of this text in a log's first segment. */
    static void corrupt(Path log, String text) throws IOException {
        Path segment = segments(log).get(0);
        byte[] bytes = Files.readAllBytes(segment);
        int position = new String(bytes, StandardCharsets.ISO_8859_1).lastIndexOf(text);
        assertThat(position).as("%s in %s", text, segment).isPositive();
        bytes[position] ^= 4;
        Files.write(segment, bytes, StandardOpenOption.WRITE);
    }

    /** Writes records that cannot be compressed. */
    void produce(String topic, int mib) {
        byte[] value = new byte[128 << 10];
        new Random(1).nextBytes(value);
        try (VarveClient client = nodes.client();
                Producer<byte[], byte[]> producer = client.producer().build()) {
            for (int i = 0; i < 8 * mib; i++) {
                producer.sendSync(ProducerRecord.of(topic, value));
            }
        }
    }
}
