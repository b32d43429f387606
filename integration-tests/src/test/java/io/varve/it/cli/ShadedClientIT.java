// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.it.process.Commands;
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

    private String run(String name, String text, List<String> moreJars) throws Exception {
        Path source = directory.resolve(name + ".java");
        Files.writeString(source, text.replace("localhost:7171", CLUSTER.bootstrap()));
        String classPath = Stream.of(
                        jarsIn(Path.of("target", "older-libraries")), List.of(client()), others(), moreJars)
                .flatMap(List::stream)
                .collect(Collectors.joining(File.pathSeparator));

        int compiled = ToolProvider.getSystemJavaCompiler()
                .run(null, null, null, "-cp", classPath, "-d", directory.toString(), source.toString());
        Process program = new ProcessBuilder(Commands.JAVA, "-cp", classPath + File.pathSeparator + directory, name)
                .redirectError(directory.resolve("err").toFile())
                .start();
        String printed = new String(program.getInputStream().readAllBytes(), UTF_8);

        assertThat(compiled).isZero();
        assertThat(program.waitFor())
                .as(Files.readString(directory.resolve("err")))
                .isZero();
        return printed;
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
