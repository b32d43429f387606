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
import java.net.InetAddress;
import java.net.ServerSocket;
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

    /** Three children publish equal records with their parent's publisher, while one of its threads holds the turn. */
    private static final String FORKS = """
            import multiprocessing, sys, threading
            from varve_client import Publisher, Record, consume, work
            topic, has_turn, forked = sys.argv[1], threading.Event(), threading.Event()
            publisher = Publisher(topic)
            def publish(size): return publisher.publish([Record(value=b"x" * size)])[0].offset
            def receive(): consume(topic, [topic], print, threading.Event())
            def slowly():
                has_turn.set()
                forked.wait()
                yield from ()
            async def handle(job): pass
            def show_failure(call):
                try: call()
                except Exception as error: print(error)

            publish(1)
            threading.Thread(target=publisher.publish, args=[slowly()]).start()
            has_turn.wait()
            with multiprocessing.get_context("fork").Pool(3) as pool:
                forked.set()
                print(f"offsets {sorted(pool.map_async(publish, [1] * 3, 1).get(60))}, then {publish(1)}")
                show_failure(lambda: pool.apply_async(publish, [200_000]).get(60))
                show_failure(lambda: pool.apply_async(receive).get(60))
            show_failure(lambda: work(topic, topic, handle, forked))
            """;

    /** It does not await its call. */
    private static final String CARELESS = """
            const [topic, mistake] = process.argv.slice(2);
            const records = [{ value: "x".repeat(mistake === "ignore" ? 200_000 : 1) }];
            const results = new (require("./varve_client").Publisher)(topic).publish(records);
            if (mistake === "exit") process.exit(0);
            if (mistake === "reuse") {
              records.length = 0;
              results.then(({ length }) => console.log(`stored ${length}`));
            }
            """;

    @TempDir
    private static Path directory;

    private static SecureNode node;

    /** The environment's proxy, which never answers. The node has a loopback address, so no program may use it. */
    private static ServerSocket proxy;

    @BeforeAll
    static void start() throws Exception {
        node = new SecureNode(Files.createDirectory(directory.resolve("node")));
        proxy = new ServerSocket(0, 50, InetAddress.getByName("127.0.0.1"));
    }

    @AfterAll
    static void stop() throws IOException {
        proxy.close();
        node.close();
    }

    @Test
    void shouldPublishConsumeAndWorkInPython() throws IOException {
        Commands.assumed("grpc_python_plugin");
        // Debian's Python sees Debian's packages.
        Examples python =
                new Examples("python", program -> List.of("/usr/bin/python3", built("python/" + program + ".py")));
        check(python);

        Files.writeString(Path.of(built("python/forks.py")), FORKS);
        assertThat(python.run("forks", createTopic("python", "python-forks", 1, 100_000)))
                .contains("offsets [1, 2, 3], then 4", "1 records were refused", "use the start method spawn")
                .contains("an async handler")
                .doesNotContain("retrying");
    }

    @Test
    void shouldPublishConsumeAndWorkInNode() throws IOException {
        Commands.assumed("npm");
        Examples js = new Examples("node", program -> List.of("node", built("node/" + program + ".js")));
        check(js);

        Files.writeString(Path.of(built("node/careless.js")), CARELESS);
        String topic = createTopic("node", "node-careless", 1, 100_000);
        assertThat(js.run("careless", topic, "reuse")).contains("stored 1");
        assertThatThrownBy(() -> js.run("careless", topic, "ignore")).hasMessageContaining("1 records were refused");
        assertThatThrownBy(() -> js.run("careless", topic, "exit")).hasMessageContaining("records may be lost");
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
        Files.writeString(directory.resolve("password"), SecureNode.PASSWORD);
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
            return run("publish", topic, file.toString());
        }

        String run(String program, String... arguments) throws IOException {
            return Commands.run(command(program, arguments), environment());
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
                    "VARVE_ADDRESS",
                    node.files.bootstrap(),
                    "VARVE_CA",
                    node.certificates.ca().toString(),
                    "https_proxy",
                    "http://127.0.0.1:" + proxy.getLocalPort(),
                    "no_proxy",
                    "",
                    "VARVE_USER",
                    language,
                    "VARVE_PASSWORD_FILE",
                    directory.resolve("password").toString());
        }
    }
}
