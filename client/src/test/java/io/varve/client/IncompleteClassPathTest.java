// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.fake.FakeNode;
import java.io.File;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a class that is missing on one of the client's threads, as with an outdated library, is reported to the application. */
@Timeout(50)
@Tag("slow")
class IncompleteClassPathTest {
    /** The first is needed by the producer's thread, the second where metadata arrives. */
    @ParameterizedTest
    @ValueSource(strings = {"io.varve.transport.ProduceBatchMarshaller", "io.varve.proto.v1.PartitionMetadata$Builder"})
    void shouldFailWhatWasSentWithItsCause(String missing) throws Exception {
        try (FakeNode node = FakeNode.start()) {
            node.createTopic("t", 1);
            assertThat(run(Sending.class, missing, node))
                    .contains("NoClassDefFoundError", missing.replace('.', '/'))
                    .contains("varve-client-shaded");
        }
    }

    /** The first is needed by the thread that polls, the second where records arrive. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "io.varve.transport.PayloadReader",
                "io.varve.transport.SubscribeBatchesMarshaller$SubscribeBuilder"
            })
    void shouldFailAPollWithItsCause(String missing) throws Exception {
        try (FakeNode node = FakeNode.start();
                VarveClient client =
                        VarveClient.builder().bootstrap(node.address()).build();
                Producer<byte[], byte[]> producer = client.producer().build()) {
            node.createTopic("t", 1);
            producer.sendSync(ProducerRecord.of("t", new byte[1]));
            assertThat(run(Reading.class, missing, node)).contains("NoClassDefFoundError", missing.replace('.', '/'));
        }
    }

    private static String run(Class<? extends UnaryOperator<String>> what, String missing, FakeNode node)
            throws Exception {
        Class.forName(missing); // The class must exist, or hiding it would test nothing.
        try (Incomplete loader = new Incomplete(missing)) {
            @SuppressWarnings("unchecked")
            UnaryOperator<String> there = (UnaryOperator<String>)
                    loader.loadClass(what.getName()).getConstructor().newInstance();
            return there.apply(node.address());
        }
    }

    private static String describe(VarveException e) {
        return e.getCause() + " " + e.hint().orElse("");
    }

    /** Sends twice, and checks that the second send fails like the first. */
    public static final class Sending implements UnaryOperator<String> {
        @Override
        public String apply(String address) {
            try (VarveClient client = VarveClient.builder().bootstrap(address).build();
                    Producer<byte[], byte[]> producer = client.producer().build()) {
                String first = outcome(producer);
                assertThat(outcome(producer)).isEqualTo(first);
                return first;
            }
        }

        private static String outcome(Producer<byte[], byte[]> producer) {
            try {
                return "stored " + producer.sendSync(ProducerRecord.of("t", new byte[1]));
            } catch (VarveException e) {
                return describe(e);
            }
        }
    }

    public static final class Reading implements UnaryOperator<String> {
        @Override
        public String apply(String address) {
            try (VarveClient client = VarveClient.builder().bootstrap(address).build();
                    Consumer<byte[], byte[]> consumer =
                            client.consumer().startFrom(Start.EARLIEST).build()) {
                consumer.assign(List.of(new TopicPartition("t", 0)));
                return "read " + consumer.poll(Duration.ofSeconds(40)).count();
            } catch (VarveException e) {
                return describe(e);
            }
        }
    }

    /** Loads the class path in isolation, and hides one class. */
    private static final class Incomplete extends URLClassLoader {
        private final String missing;

        Incomplete(String missing) {
            super(classPath(), ClassLoader.getPlatformClassLoader());
            this.missing = missing;
        }

        @Override
        protected Class<?> findClass(String name) throws ClassNotFoundException {
            if (name.equals(missing)) {
                throw new ClassNotFoundException(name);
            }
            return super.findClass(name);
        }

        private static URL[] classPath() {
            return Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
                    .map(Incomplete::url)
                    .toArray(URL[]::new);
        }

        private static URL url(String entry) {
            try {
                return Path.of(entry).toUri().toURL();
            } catch (MalformedURLException e) {
                throw new IllegalArgumentException(entry, e);
            }
        }
    }
}
