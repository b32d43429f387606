// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.cli.Consoles;
import io.varve.client.Admin;
import io.varve.client.ConfigEntry;
import io.varve.client.Consumer;
import io.varve.client.Isolation;
import io.varve.client.ListedOffset;
import io.varve.client.PartitionDescription;
import io.varve.client.Start;
import io.varve.client.TopicDescription;
import io.varve.client.TopicPartition;
import io.varve.client.internal.messages.Warnings;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests what varve consume does while the object store is down (O9). */
@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class StoreOutageTest {
    private static final TopicPartition UNKNOWN = TopicPartition.of("orders", 0);
    private static final TopicPartition KNOWN = TopicPartition.of("orders", 1);

    private final Set<String> notices = new HashSet<>();

    @Test
    void shouldPlanAReadThatSkipsNothingWithoutTheEarliestOffsets() {
        LogBounds bounds = bounds(true, new CompletableFuture<>());

        assertThat(bounds.offsets(new Position.End())).isEqualTo(Map.of(UNKNOWN, 9L, KNOWN, 9L));
        assertThat(bounds.offsets(new Position.Beginning())).isEqualTo(Map.of(UNKNOWN, 0L, KNOWN, 4L));
        assertThat(notices).singleElement().asString().contains("the earliest offsets are unknown");
    }

    @Test
    void shouldFailWithoutTheEarliestOffsetsOfAnUntieredTopic() {
        assertThatThrownBy(() -> bounds(false, CompletableFuture.failedFuture(new IllegalStateException("no leader"))))
                .hasMessageContaining("no leader");
    }

    @Test
    @SuppressWarnings("unchecked")
    void shouldEscapeTheErrorTextOfTheStore() {
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        var consumer = (Consumer<byte[], byte[]>)
                fake((proxy, method, arguments) -> List.of("a\n\u001b[2J; retrying"), Consumer.class, Warnings.class);

        Reading.noteWarnings(
                Consoles.writingTo(new ByteArrayOutputStream(), new PrintStream(err, true, StandardCharsets.UTF_8)),
                consumer);

        assertThat(err.toString(StandardCharsets.UTF_8).strip()).isEqualTo("note: a\\n\\u001b[2J; retrying");
    }

    private LogBounds bounds(boolean isTiered, CompletableFuture<?> earliest) {
        var configs = List.of(new ConfigEntry("remote.storage.enable", String.valueOf(isTiered), false));
        var topic = new TopicDescription(
                "orders", "id", 1, 1, "flushed", configs, List.of(partition(0, 0), partition(1, 4)), Optional.empty());
        var end = new ListedOffset(9, ListedOffset.NO_TIMESTAMP, 1);
        InvocationHandler cluster = (proxy, method, arguments) -> {
            if (method.getName().equals("describeTopics")) {
                return completedFuture(List.of(topic));
            }
            return ((Map<?, ?>) arguments[0]).containsValue(Start.EARLIEST)
                    ? earliest
                    : completedFuture(Map.of(UNKNOWN, end, KNOWN, end));
        };
        var view = new LogBounds.View(Isolation.READ_UNCOMMITTED, false);
        return LogBounds.forReading((Admin) fake(cluster, Admin.class), List.of(UNKNOWN, KNOWN), view, notices);
    }

    private static PartitionDescription partition(int number, long logStart) {
        var replicas = new PartitionDescription.ReplicaSets(List.of(1), List.of(1), List.of());
        return new PartitionDescription(
                number, 1, 1, 1, replicas, new PartitionDescription.Offsets(logStart, 9, 9, 9), 0, "ok");
    }

    private static Object fake(InvocationHandler handler, Class<?>... types) {
        return Proxy.newProxyInstance(StoreOutageTest.class.getClassLoader(), types, handler);
    }
}
