// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.Consumer;
import io.varve.client.OffsetAndMetadata;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.it.process.Commands;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.jar.JarFile;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The client that the README recommends, in the program that it prints; and the examples beside it. */
@Timeout(120)
@Tag("release")
class ShadedClientIT {
    private static final Path SOURCES = Path.of(System.getProperty("varve.sources"));
    private static final String SERDE = """
            import io.varve.client.*;

            public class RoundTrip {
                public static void main(String[] args) {
                    try (var client = VarveClient.builder().bootstrap("localhost:7171").build()) {
                        var serde = SchemaSerdes.forValues(client.schemaRegistry()).%s;
                        var value = %s;
                        String topic = value.getClass().getSimpleName();
                        System.out.print(value.equals(serde.deserialize(topic, serde.serialize(topic, value))));
                    }
                }
            }
            """;

    private static final String TELEMETRY = """
            import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
            import io.opentelemetry.api.trace.Span;
            import io.opentelemetry.sdk.OpenTelemetrySdk;
            import io.varve.client.*;
            import java.util.concurrent.CompletableFuture;

            public class Traced {
                public static void main(String[] args) {
                    var sdk = OpenTelemetrySdk.builder().build();
                    var registry = new SimpleMeterRegistry();
                    var seen = new CompletableFuture<String>();
                    Span request = sdk.getTracer("shop").spanBuilder("request").startSpan();
                    try (var client = VarveClient.builder().bootstrap("localhost:7171")
                                    .tracing(OpenTelemetryTracing.of(sdk)).build();
                            var scope = request.makeCurrent()) {
                        new VarveClientMetrics(client).bindTo(registry);
                        client.admin().createTopic(NewTopic.of("traced", 1)).join();
                        client.producer().build().sendSync(ProducerRecord.of("traced", new byte[1]));
                        client.consumer().group("traced").startFrom(Start.EARLIEST)
                                .listen("traced", record -> seen.complete(Span.current().getSpanContext().getTraceId()));
                        System.out.print(seen.join().equals(request.getSpanContext().getTraceId()) + " "
                                + registry.get("varve.client.producer.records.sent").functionCounter().count());
                    }
                }
            }
            """;

    @RegisterExtension
    static final LocalCluster CLUSTER = new LocalCluster();

    @TempDir
    private Path directory = Path.of("");

    @Test
    void shouldRunTheFirstProgramBesideOlderLibraries() throws Exception {
        CLUSTER.varve().ok("topic", "create", "greetings");

        assertThat(run("First", program(), List.of())).isEqualTo("0: order-1 = {\"id\":1}%n".formatted());
    }

    @Test
    void shouldSerializeTheApplicationsOwnProtobufWithoutAvro() throws Exception {
        String program = SERDE.formatted(
                "protobuf(com.google.protobuf.Api.class)",
                "com.google.protobuf.Api.newBuilder().setName(\"a\").build()");

        assertThat(run("RoundTrip", program, List.of())).isEqualTo("true");
    }

    @Test
    void shouldSerializeTheApplicationsOwnAvro() throws Exception {
        String program = SERDE.formatted("avro(org.apache.avro.generic.GenericRecord.class)", """
                new org.apache.avro.generic.GenericRecordBuilder(org.apache.avro.SchemaBuilder.record("R")
                        .fields().requiredInt("n").endRecord()).set("n", 1).build()""");

        assertThat(run("RoundTrip", program, libraries("avro|jackson"))).isEqualTo("true");
    }

    @Test
    void shouldTraceAndCountWithTheApplicationsOwnLibraries() throws Exception {
        List<String> both = libraries("opentelemetry-(api|co|sdk)[a-z]*|micrometer");

        assertThat(run("Traced", TELEMETRY, both)).isEqualTo("true 1.0");
    }

    @Test
    void shouldRunTheServiceExampleUntilItIsStoppedAndThenCommit() throws Exception {
        Process service = start("Service", Files.readString(SOURCES.resolve("examples/Service.java")), List.of());
        try (BufferedReader output = service.inputReader(UTF_8)) {
            assertThat(output.readLine()).startsWith("listening to example-greetings");
            CLUSTER.varve().ok("produce", "example-greetings", "hello");
            assertThat(output.readLine()).isEqualTo("received: hello");
            service.toHandle().destroy();
            service.waitFor();
        } finally {
            service.destroyForcibly();
        }

        assertThat(directory.resolve("err")).content().doesNotContain("subscription");
        try (VarveClient client =
                        VarveClient.builder().bootstrap(CLUSTER.bootstrap()).build();
                Consumer<byte[], byte[]> member =
                        client.consumer().group("example-greeters").build()) {
            TopicPartition partition = TopicPartition.of("example-greetings", 0);
            assertThat(member.committed(List.of(partition)))
                    .extractingByKey(partition)
                    .extracting(OffsetAndMetadata::offset)
                    .isEqualTo(1L);
        }
    }

    private String run(String name, String text, List<String> moreJars) throws Exception {
        Process program = start(name, text, moreJars);
        String printed = new String(program.getInputStream().readAllBytes(), UTF_8);

        assertThat(program.waitFor())
                .as(Files.readString(directory.resolve("err")))
                .isZero();
        return printed;
    }

    private Process start(String name, String text, List<String> moreJars) throws IOException {
        Path source = directory.resolve(name + ".java");
        Files.writeString(source, text.replace("localhost:7171", CLUSTER.bootstrap()));
        String classPath = Stream.of(
                        jarsIn(Path.of("target", "older-libraries")), List.of(client()), others(), moreJars)
                .flatMap(List::stream)
                .collect(Collectors.joining(File.pathSeparator));

        int compiled = ToolProvider.getSystemJavaCompiler()
                .run(null, null, null, "-cp", classPath, "-d", directory.toString(), source.toString());
        assertThat(compiled).isZero();
        return new ProcessBuilder(Commands.JAVA, "-cp", classPath + File.pathSeparator + directory, name)
                .redirectError(directory.resolve("err").toFile())
                .start();
    }

    @Test
    void shouldHaveNoClassThatAnApplicationMayHaveToo() throws IOException {
        try (JarFile jar = new JarFile(client())) {
            assertThat(jar.stream().map(Object::toString).filter(name -> name.endsWith(".class")))
                    .isNotEmpty()
                    .allMatch(name -> name.startsWith("io/varve/") || name.startsWith("META-INF/versions/"));
        }
    }

    @Test
    void shouldGiveEachOrderOfTheExampleToOneMember() throws IOException {
        List<String> lines = example("WorkSharing");

        assertThat(lines).allMatch(line -> line.matches("(Ann|Bob|Eve) packs order \\d+: a jar of honey"));
        assertThat(lines.stream().map(line -> line.substring(0, 3))).contains("Ann", "Bob", "Eve");
        assertThat(lines.stream().map(line -> line.replaceAll("\\D", "")))
                .containsExactlyInAnyOrderElementsOf(IntStream.rangeClosed(1, lines.size())
                        .mapToObj(String::valueOf)
                        .toList());
    }

    @Test
    void shouldShowEachSaleOfTheExampleToBothGroups() throws IOException {
        assertThat(example("PublishSubscribe"))
                .containsExactlyInAnyOrderElementsOf(Stream.of("honey", "tea", "bread", "apples", "cheese")
                        .flatMap(sale ->
                                Stream.of("billing writes an invoice for " + sale, "shipping sends off " + sale))
                        .toList());
    }

    /** What it prints, run as the README says. */
    private static List<String> example(String name) throws IOException {
        Path run = SOURCES.resolve("examples").resolve("run");
        return CLUSTER.varve().through(run).text(name).lines().toList();
    }

    private static String program() throws IOException {
        String readme = Files.readString(SOURCES.resolve("README.md"));
        int begin = readme.indexOf("```java\n") + "```java\n".length();
        return readme.substring(begin, readme.indexOf("```", begin));
    }

    private static String client() throws IOException {
        return jarsIn(SOURCES.resolve("client-shaded").resolve("target")).stream()
                .filter(jar -> jar.contains("/varve-client-shaded-"))
                .findFirst()
                .orElseThrow();
    }

    /** What the client leaves as dependencies. */
    private static List<String> others() {
        return libraries("zstd-jni|lz4-java|snappy-java|slf4j-api|jspecify");
    }

    private static List<String> libraries(String names) {
        return Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(jar -> jar.matches(".*/(" + names + ")-[^/]*\\.jar"))
                .toList();
    }

    private static List<String> jarsIn(Path folder) throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.map(Path::toString)
                    .filter(file -> file.endsWith(".jar"))
                    .sorted()
                    .toList();
        }
    }
}
