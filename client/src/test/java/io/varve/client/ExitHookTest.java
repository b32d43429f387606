// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Ends a program in several ways. Its JVM has no logging library, and none of the client's optional dependencies. */
@Timeout(90)
@Tag("slow")
class ExitHookTest extends GroupFixture {
    ExitHookTest() {
        super(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"return", "exit"})
    void shouldNameEachOpenSubscriptionAndTheRemedy(String how) throws Exception {
        assertThat(output(start(how)).lines())
                .satisfiesExactly(
                        line -> assertThat(line).contains("subscription of group g is open", "Subscription.await()"),
                        line -> assertThat(line).contains("subscription of group q is open"));
    }

    @Test
    void shouldProcessWhileMainWaitsAndStaySilentIfASlowHookClosesTheClient() throws Exception {
        send(0, "a");
        Process program = start("await");
        assertThat(program.getInputStream().read()).isEqualTo('a');

        program.toHandle().destroy();

        assertThat(output(program)).isEmpty();
        assertThat(coordinator.committed("g", T0)).isEqualTo(1);
    }

    @Test
    void shouldRemoveItsHookWithTheLastSubscription() throws Exception {
        assertThat(output(start("close"))).isEqualTo("hooks: 1, then 0");
    }

    @ParameterizedTest
    @CsvSource({"return, 1000", "hook, 1010", "callback, 1000"})
    void shouldSendPendingRecords(String how, int records) throws Exception {
        assertThat(output(start(Sending.class, how))).isEmpty();
        assertThat(cluster.node(1).required("t").log(0).values()).hasSize(records);
    }

    @Test
    void shouldPrintAFailureThatNothingHasTaken() throws Exception {
        assertThat(output(start(Sending.class, "refused"))).contains("partition 9 of topic t does not exist");
        assertThat(cluster.node(1).required("t").log(0).values()).hasSize(1000);
    }

    private Process start(String how) throws IOException {
        return start(Program.class, how);
    }

    private Process start(Class<?> program, String how) throws IOException {
        String classPath = Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(entry -> !entry.matches(".*/(opentelemetry|micrometer|avro|logback)-[^/]*\\.jar"))
                .collect(Collectors.joining(File.pathSeparator));
        return new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "--add-opens=java.base/java.lang=ALL-UNNAMED",
                        "--enable-native-access=ALL-UNNAMED",
                        "-Dsun.misc.unsafe.memory.access=allow",
                        "-Dslf4j.internal.verbosity=ERROR",
                        "-cp",
                        classPath,
                        program.getName(),
                        cluster.addresses(),
                        how)
                .redirectErrorStream(true)
                .start();
    }

    private static String output(Process program) throws Exception {
        try {
            return new String(program.getInputStream().readAllBytes(), UTF_8);
        } finally {
            program.destroyForcibly().waitFor();
        }
    }

    static final class Sending {
        public static void main(String[] args) throws Exception {
            VarveClient client = VarveClient.builder().bootstrap(args[0]).build();
            var producer = client.producer(Serde.string(), Serde.string())
                    .linger(Duration.ofSeconds(29))
                    .build();
            send(producer, 1000);
            var refused = ProducerRecord.<String, String>of("t", "v").partition(9);
            switch (args[1]) {
                case "refused" -> producer.send(refused);
                case "callback" -> {
                    producer.send(refused, (stored, error) -> System.exit(0));
                    new CountDownLatch(1).await();
                }
                case "hook" -> {
                    List<Thread> ours = Program.hooks();
                    Runtime.getRuntime().addShutdownHook(new Thread(() -> {
                        ours.forEach(Program::outlast);
                        send(producer, 10);
                    }));
                }
                default -> {}
            }
        }

        private static void send(Producer<String, String> producer, int records) {
            for (int i = 0; i < records; i++) {
                producer.send(ProducerRecord.<String, String>of("t", "v").partition(0));
            }
        }
    }

    static final class Program {
        public static void main(String[] args) throws Exception {
            VarveClient client = VarveClient.builder().bootstrap(args[0]).build();
            // Frameworks reflect on these classes, which fails if a signature names a missing library.
            for (Object bean : new Object[] {
                client, VarveClient.builder(), client.producer().build()
            }) {
                bean.getClass().getDeclaredMethods();
                bean.getClass().getDeclaredFields();
            }
            CountDownLatch ready = new CountDownLatch(1);
            Subscription subscription = client.consumer(Serde.string(), Serde.string())
                    .group("g")
                    .startFrom(Start.EARLIEST)
                    .listen("t", record -> {
                        ready.await();
                        System.out.print(record.value());
                    });
            client.queueConsumer().group("q").listen("t", delivery -> {});
            List<Thread> hooks = hooks();
            switch (args[1]) {
                case "await" -> {
                    Runtime.getRuntime().addShutdownHook(new Thread(() -> closeAfter(hooks.get(0), client)));
                    ready.countDown();
                    subscription.await();
                }
                case "exit" -> {
                    Executors.newSingleThreadExecutor().execute(() -> {});
                    System.exit(0);
                }
                case "close" -> {
                    client.close();
                    System.out.print("hooks: " + hooks.size() + ", then " + hooks().size());
                }
                default -> {}
            }
        }

        /** Like a web server that first finishes its requests, this hook outlasts the client's. */
        private static void closeAfter(Thread hook, VarveClient client) {
            outlast(hook);
            client.close();
        }

        private static void outlast(Thread hook) {
            while (hook.getState() != Thread.State.TERMINATED) {
                LockSupport.parkNanos(10_000_000);
            }
        }

        private static List<Thread> hooks() throws ReflectiveOperationException {
            Field hooks = Class.forName("java.lang.ApplicationShutdownHooks").getDeclaredField("hooks");
            hooks.setAccessible(true);
            return ((Map<?, ?>) hooks.get(null))
                    .keySet().stream()
                            .map(Thread.class::cast)
                            .filter(hook -> hook.getName().startsWith("varve"))
                            .toList();
        }
    }
}
