// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.client.fake.FakeCluster;
import io.varve.client.internal.Exceptions;
import io.varve.client.internal.table.LatestValues;
import io.varve.client.internal.table.TableSource;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A table under the faults that a real node cannot be asked for. */
@Timeout(60)
class TableFaultsTest {
    private static final Serde<String> TEXT = Serde.string();
    private static final TableOptions OPTIONS = TableOptions.DEFAULT.allowMissingRecords();

    private final FakeCluster cluster = FakeCluster.start(2);
    private final FakeCluster.FakeTopic topic = cluster.createTopic("t", 1);
    private final VarveClient client =
            VarveClient.builder().bootstrap(cluster.addresses()).build();
    private final Producer<String, String> other = client.producer(TEXT, TEXT).build();
    private final Producer<byte[], byte[]> own = client.producer().build();

    @AfterEach
    void stop() {
        client.close();
        cluster.close();
    }

    @Test
    void shouldForgetTruncatedRecordsAndReportTheDifference() {
        other.sendSync(ProducerRecord.of("t", "ann", "kept"));
        other.sendSync(ProducerRecord.of("t", "ann", "lost"));
        other.sendSync(ProducerRecord.of("t", "bob", "lost"));
        try (var table = client.table("t", TEXT, TEXT, OPTIONS)) {
            List<String> changes = new CopyOnWriteArrayList<>();
            table.onChange((key, before, after) -> changes.add(key + " " + before + " " + after));
            await().until(() -> changes.size() == 2);

            synchronized (cluster) {
                topic.log(0).truncateTo(1);
                cluster.elect("t", 0, 2);
            }

            await().until(() -> changes.containsAll(List.of("ann lost kept", "bob lost null")));
            assertThat(table.toMap()).isEqualTo(Map.of("ann", "kept"));
        }
    }

    @Test
    void shouldLoadWithoutTheKeysThatWereDeleted() {
        other.sendSync(ProducerRecord.of("t", "ann", "1"));
        other.sendSync(ProducerRecord.of("t", "bob", "2"));
        other.sendSync(ProducerRecord.of("t", "ann", null));

        try (var table = client.table("t", TEXT, TEXT, OPTIONS)) {
            assertThat(table.toMap()).isEqualTo(Map.of("bob", "2"));
        }
    }

    @Test
    void shouldNotRepeatAnUpdateThatWasStoredWithoutAnAnswer() {
        try (var table = tableWhoseSendsAre(
                record -> {
                    own.sendSync(record);
                    throw noAnswer();
                },
                _ -> {
                    throw conflict();
                },
                own::sendSync)) {
            assertThat(table.update("ann", TableFaultsTest::extended)).isEqualTo("+");
        }
        assertThat(topic.log(0).values()).containsExactly("+");
    }

    @Test
    void shouldDecideAgainIfAnotherWriterWonWhileThereWasNoAnswer() {
        try (var table = tableWhoseSendsAre(
                _ -> {
                    other.sendSync(ProducerRecord.of("t", "ann", "other"));
                    throw noAnswer();
                },
                _ -> {
                    throw conflict();
                },
                own::sendSync)) {
            assertThat(table.update("ann", TableFaultsTest::extended)).isEqualTo("other+");
        }
        assertThat(topic.log(0).values()).containsExactly("other", "other+");
    }

    private static String extended(String before) {
        return before == null ? "+" : before + "+";
    }

    private static VarveException noAnswer() {
        return failure("REQUEST_TIMED_OUT", Outcome.INDETERMINATE, Map.of());
    }

    private static VarveException conflict() {
        return failure("KEY_CONFLICT", Outcome.NOT_APPLIED, Map.of("readOffset", "1"));
    }

    private static VarveException failure(String reason, Outcome outcome, Map<String, String> metadata) {
        return Exceptions.of(new ErrorDetails(ErrorCode.ABORTED, reason, reason, "", false, outcome, metadata, null));
    }

    @SafeVarargs
    @SuppressWarnings({"unchecked", "varargs"})
    private Table<String, String> tableWhoseSendsAre(
            Function<ProducerRecord<byte[], byte[]>, RecordMetadata>... sends) {
        Queue<Function<ProducerRecord<byte[], byte[]>, RecordMetadata>> script = new ArrayDeque<>(List.of(sends));
        var scripted = (Producer<byte[], byte[]>) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Producer.class},
                (_, method, arguments) -> method.getName().equals("close")
                        ? null
                        : script.remove()
                                .apply(((ConditionalAppend<byte[], byte[]>) arguments[0])
                                        .records()
                                        .get(0)));
        TableSource real = client.source("t", OPTIONS);
        return new LatestValues<>(
                new TableSource(real.context(), "t", real.options(), real.reading(), () -> scripted), TEXT, TEXT);
    }
}
