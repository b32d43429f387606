// SPDX-License-Identifier: Apache-2.0
package io.varve.it.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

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

    /** More than two requests' worth, with empty lines and text that is not ASCII. */
    private static final List<String> LINES = IntStream.rangeClosed(1, 1_100)
            .mapToObj(number -> number % 97 == 0 ? "" : "café order " + number)
            .toList();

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
    void shouldPublishConsumeAndAcknowledgeInPython() throws IOException {
        Commands.assumed("grpc_python_plugin");
        String python = "/usr/bin/python3"; // Debian's, which sees Debian's packages
        check("python", List.of(python, built("python/publish.py")), List.of(python, built("python/consume.py")));
    }

    @Test
    void shouldPublishConsumeAndAcknowledgeInNode() throws IOException {
        Commands.assumed("npm");
        check("node", List.of("node", built("node/publish.js")), List.of("node", built("node/consume.js")));
    }

    /** Compiling gRPC for Go takes more than a minute. */
    @Test
    @Tag("release")
    void shouldPublishConsumeAndAcknowledgeInGo() throws IOException {
        Commands.assumed("protoc-gen-go-grpc");
        check("go", List.of(built("go/example"), "publish"), List.of(built("go/example"), "consume"));
    }

    /** The language is also the name of the user, the topic and the group. */
    private static void check(String language, List<String> publish, List<String> consume) throws IOException {
        Commands.run(List.of(SOURCES + "/dev/checks/build-grpc-examples", directory.toString(), language));
        node.password(language, SecureNode.PASSWORD);
        node.allow(language, "WRITE TOPIC " + language, "READ TOPIC " + language, "READ GROUP " + language);
        node.admin
                .admin()
                .createTopic(NewTopic.of(language, 3, 1).config("max.message.bytes", 100_000))
                .join();
        Path password = Files.writeString(directory.resolve("password"), SecureNode.PASSWORD + "\r\n");
        Map<String, String> login = Map.of(
                "VARVE_ADDRESS", node.files.bootstrap(),
                "VARVE_CA", node.certificates.ca().toString(),
                "VARVE_USER", language,
                "VARVE_PASSWORD_FILE", password.toString());

        Path large = Files.writeString(directory.resolve("large"), "x".repeat(200_000) + "\n");
        assertThatThrownBy(() -> Commands.run(with(publish, language, large.toString()), login))
                .hasMessageContaining("1 records were refused: ");
        Path lines = Files.writeString(directory.resolve("lines"), String.join("\r\n", LINES));
        assertThat(Commands.run(with(publish, language, lines.toString()), login))
                .contains("published " + LINES.size() + " records");

        Path output = directory.resolve(language + ".out");
        ProcessBuilder consumer = new ProcessBuilder(with(consume, language, language))
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .redirectOutput(output.toFile());
        consumer.environment().putAll(login);
        try (Daemon running = new Daemon(consumer.start())) {
            await().atMost(DEADLINE).until(() -> !running.process().isAlive() || committed(language) == LINES.size());
            assertThat(List.of(Files.readString(output).split("\n")))
                    .map(line -> line.replaceFirst("^[012]:\\d+ ", ""))
                    .containsExactlyInAnyOrderElementsOf(IntStream.range(0, LINES.size())
                            .mapToObj(index -> (index + 1) + " " + LINES.get(index))
                            .toList());
            assertThat(committed(language)).isEqualTo(LINES.size());
        }
    }

    private static long committed(String group) {
        return node.admin.admin().groups().listOffsets(group).join().values().stream()
                .mapToLong(OffsetAndMetadata::offset)
                .sum();
    }

    private static String built(String file) {
        return directory.resolve("examples/grpc").resolve(file).toString();
    }

    private static List<String> with(List<String> command, String... arguments) {
        return Stream.concat(command.stream(), Stream.of(arguments)).toList();
    }
}
