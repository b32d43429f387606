// SPDX-License-Identifier: Apache-2.0
package io.varve.it.security;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.varve.client.NewQueue;
import io.varve.client.NewTopic;
import io.varve.client.OffsetAndMetadata;
import io.varve.it.process.Commands;
import io.varve.it.process.Daemon;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the programs of {@code examples/grpc} with TLS and a login. */
@Timeout(600)
class GrpcExamplesIT {
    private static final Path SOURCES = Path.of(System.getProperty("varve.sources"));
    private static final Duration DEADLINE = Duration.ofMinutes(2);

    /** More than one request's worth, and more than a batch's for each partition, with empty lines and text that is not ASCII. */
    private static final List<String> LINES = IntStream.rangeClosed(1, 1_100)
            .mapToObj(number -> number % 97 == 0 ? "" : "café order " + number + "x".repeat(1_000))
            .toList();

    /** It exceeds a channel's default limit of 4 MiB. */
    private static final String LARGE = "x".repeat(5_000_000);

    @TempDir
    private static Path directory;

    private static SecureNode node;

    @BeforeAll
    static void start() throws Exception {
        node = new SecureNode(Files.createDirectory(directory.resolve("node")));
    }

    @AfterAll
    static void stop() throws IOException {
        node.close();
    }

    @Test
    void shouldPublishConsumeAndWorkInPython() throws IOException {
        Commands.assumed("grpc_python_plugin");
        // Debian's Python sees Debian's packages.
        check(new Examples("python", program -> List.of("/usr/bin/python3", built("python/" + program + ".py"))));
    }

    @Test
    void shouldPublishConsumeAndWorkInNode() throws IOException {
        Commands.assumed("npm");
        check(new Examples("node", program -> List.of("node", built("node/" + program + ".js"))));
    }

    /** Compiling gRPC for Go takes more than a minute. */
    @Test
    @Tag("release")
    void shouldPublishConsumeAndWorkInGo() throws IOException {
        Commands.assumed("protoc-gen-go-grpc");
        check(new Examples("go", program -> List.of(built("go/example"), program)));
    }

    private static void check(Examples examples) throws IOException {
        String user = examples.language();
        Commands.run(List.of(SOURCES + "/dev/checks/build-grpc-examples", directory.toString(), user));
        node.password(user, SecureNode.PASSWORD);
        Files.writeString(directory.resolve("password"), SecureNode.PASSWORD + "\r\n");
        checkConsumer(examples, createTopic(user, user + "-lines", 3, 100_000));
        checkWorker(examples, createTopic(user, user + "-jobs", 1, 6_000_000));

        Files.writeString(directory.resolve("password"), "wrong");
        assertThatThrownBy(() -> examples.publish(user + "-lines", "line"))
                .hasMessageMatching("(?is).*unauthenticated.*")
                .hasMessageNotContaining("retrying");
    }

    private static void checkConsumer(Examples examples, String topic) throws IOException {
        assertThatThrownBy(() -> examples.publish(topic, "x".repeat(200_000)))
                .hasMessageContaining("1 records were refused: ");
        assertThat(examples.publish(topic, String.join("\r\n", LINES)))
                .contains("published " + LINES.size() + " records");

        assertThat(examples.printedUntilStopped("consume", topic, LINES.size()))
                .map(line -> line.replaceFirst("^[012]:\\d+ ", ""))
                .containsExactlyInAnyOrderElementsOf(IntStream.range(0, LINES.size())
                        .mapToObj(index -> (index + 1) + " " + LINES.get(index))
                        .toList());
        assertThat(node.admin.admin().groups().listOffsets(topic).join().values().stream()
                        .mapToLong(OffsetAndMetadata::offset)
                        .sum())
                .as("the committed offsets after a graceful stop")
                .isEqualTo(LINES.size());
    }

    private static void checkWorker(Examples examples, String topic) throws IOException {
        node.admin.admin().queues().create(NewQueue.of(topic, topic)).join();
        examples.publish(topic, "first\n\n" + LARGE);

        assertThat(examples.printedUntilStopped("work", topic, 2))
                .map(line -> line.replace(LARGE, "LARGE"))
                .containsExactly("0:0 1 first", "0:2 3 LARGE");
        await().atMost(DEADLINE)
                .untilAsserted(() -> assertThat(node.admin
                                .admin()
                                .queues()
                                .describe(topic)
                                .join()
                                .lag())
                        .hasValue(0));
    }

    /** The topic's group or queue has the same name. */
    private static String createTopic(String user, String topic, int partitions, int maxMessageBytes) {
        node.allow(user, "WRITE TOPIC " + topic, "READ TOPIC " + topic, "READ GROUP " + topic);
        node.admin
                .admin()
                .createTopic(NewTopic.of(topic, partitions, 1).config("max.message.bytes", maxMessageBytes))
                .join();
        return topic;
    }

    private static String built(String file) {
        return directory.resolve("examples/grpc").resolve(file).toString();
    }

    /** The programs of one language, which is also the name of their user. */
    private record Examples(String language, Function<String, List<String>> programs) {
        String publish(String topic, String text) throws IOException {
            Path file = Files.writeString(directory.resolve("input"), text);
            return Commands.run(command("publish", topic, file.toString()), environment());
        }

        /** Runs a consumer or a worker until it has printed so many lines, and stops it with SIGTERM. */
        List<String> printedUntilStopped(String program, String topic, int lines) throws IOException {
            Path output = directory.resolve(topic + ".out");
            ProcessBuilder builder = new ProcessBuilder(command(program, topic, topic))
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .redirectOutput(output.toFile());
            builder.environment().putAll(environment());
            try (Daemon running = new Daemon(builder.start())) {
                Process process = running.process();
                await().atMost(DEADLINE)
                        .until(() -> !process.isAlive()
                                || Files.readAllLines(output, ISO_8859_1).size() >= lines);
                process.destroy();
                assertThat(Commands.endsWithin(process, DEADLINE)).isTrue();
                assertThat(process.exitValue()).isZero();
            }
            return Files.readAllLines(output);
        }

        private List<String> command(String program, String... arguments) {
            return Stream.concat(programs.apply(program).stream(), Stream.of(arguments))
                    .toList();
        }

        private Map<String, String> environment() {
            return Map.of(
                    "VARVE_ADDRESS", node.files.bootstrap(),
                    "VARVE_CA", node.certificates.ca().toString(),
                    "VARVE_USER", language,
                    "VARVE_PASSWORD_FILE", directory.resolve("password").toString());
        }
    }
}
