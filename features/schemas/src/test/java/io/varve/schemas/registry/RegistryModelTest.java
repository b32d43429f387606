// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.registry;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.error.BrokerException;
import io.varve.broker.schema.SchemaRef;
import io.varve.memory.StateMemory;
import io.varve.metadata.image.TopicMode;
import io.varve.proto.v1.AlterSchemaConfigRequest;
import io.varve.proto.v1.DeleteSchemasRequest;
import io.varve.proto.v1.ListSchemasRequest;
import io.varve.proto.v1.RegisterSchemaRequest;
import io.varve.proto.v1.Schema;
import io.varve.proto.v1.SchemaConfig;
import io.varve.proto.v1.SchemaVersion;
import io.varve.schemas.core.Change;
import io.varve.schemas.core.ConfigChange;
import io.varve.schemas.core.Deletion;
import io.varve.schemas.core.Queries;
import io.varve.schemas.core.Registration;
import io.varve.schemas.core.RegistryState;
import io.varve.schemas.core.SchemaParser;
import io.varve.schemas.log.ChangeWriter;
import io.varve.schemas.log.LogTail;
import io.varve.schemas.log.RegistryLog;
import io.varve.schemas.log.RegistryMemory;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Three nodes race on one log, in an order that a seed chooses, with lost messages, restarts and compaction. */
class RegistryModelTest {
    private static final SchemaParser PARSER = new ParserCache(1 << 20, bytes -> {}).parser(() -> {});
    private static final long TOMBSTONE_MILLIS = 3_600_000;
    private static final int ONCE_FAILED = 788;

    private final List<Runnable> pending = new ArrayList<>();
    private final List<CompletableFuture<?>> checks = new ArrayList<>();
    private int uncleanEpoch;
    private long nowNanos;
    private final ModelLog log = new ModelLog(
            () -> new RegistryLog.Topic(
                    "_schemas", new UUID(1, 1), uncleanEpoch, TopicMode.Kind.WRITABLE, true, TOMBSTONE_MILLIS),
            pending::add);
    private final Node[] nodes = {new Node(), new Node(), new Node()};
    private final Map<Integer, Schema> acknowledged = new HashMap<>();
    private Random random = new Random(0);

    private final class Node {
        final RegistryMemory memory = new RegistryMemory(StateMemory.unbounded(), 1 << 30);
        final LogTail tail = new LogTail(log, memory, pending::add, () -> nowNanos, 3600);
        final ChangeWriter writer = new ChangeWriter(log, tail, memory, pending::add);

        <R> CompletableFuture<R> write(Function<RegistryState, Change<R>> decision) {
            CompletableFuture<R> written = writer.write(() -> {}, copy -> decision.apply(copy.state()));
            checks.add(written);
            return written;
        }

        RegistryState state() {
            CompletableFuture<LogTail.Copy> current = tail.barrier();
            run(Integer.MAX_VALUE);
            return current.join().state();
        }

        List<Object> contents() {
            RegistryState state = state();
            var all = ListSchemasRequest.newBuilder().setIncludeDeleted(true).build();
            return List.of(
                    new Queries(state, PARSER, any -> true).listSchemas(all),
                    state.configs(),
                    state.maxId(),
                    state.heapBytes());
        }
    }

    static IntStream seeds() {
        return IntStream.concat(
                IntStream.of(ONCE_FAILED), IntStream.range(0, Integer.getInteger("schemas.fuzz.seeds", 20)));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void shouldKeepEveryAcknowledgedIdAndGiveTheSameStateFromACompactedLog(int seed) {
        random = new Random(seed);
        log.losesRequest = () -> random.nextInt(30) == 0;
        log.losesResponse = () -> random.nextInt(10) == 0;
        for (int i = 0; i < 200; i++) {
            act();
            run(random.nextInt(40));
        }
        log.losesRequest = () -> false;
        run(Integer.MAX_VALUE);

        for (CompletableFuture<?> check : checks) {
            assertThat(check).isDone();
            Throwable failure = check.handle((done, thrown) -> thrown).join();
            if (failure != null) {
                assertThat(BrokerException.unwrap(failure)).as("seed %d", seed).isInstanceOf(BrokerException.class);
            }
        }
        assertThat(acknowledged).hasSizeGreaterThan(5);
        List<List<Object>> running = Stream.of(nodes).map(Node::contents).toList();
        log.compact(true);
        assertThat(running).as("seed %d", seed).containsOnly(new Node().contents());
    }

    @Test
    void shouldReloadAfterAnUncleanElection() {
        register("lost");
        run(Integer.MAX_VALUE);
        nodes[0].state();
        log.truncate(0);
        log.put("{'keytype':'NOOP','magic':0}", null);
        uncleanEpoch++;

        assertThat(nodes[0].state().versions().size()).isZero();
    }

    @Test
    void shouldReadOnToARecordThatReplacedAnotherDuringTheBarrier() {
        Consumer<String> put = subject ->
                log.put("{'keytype':'SCHEMA','subject':'" + subject + "','version':1}", "{'id':1,'schema':'x'}");
        Stream.of("a", "b", "c", "d").forEach(put);
        CompletableFuture<LogTail.Copy> barrier = nodes[0].tail.barrier();
        AtomicInteger calls = new AtomicInteger();
        log.losesRequest = () -> {
            if (calls.incrementAndGet() == 3) { // The barrier has its end offset, and has read nothing yet.
                put.accept("a");
                log.compact(false);
            }
            return false;
        };
        run(Integer.MAX_VALUE);

        assertThat(barrier.join().state().versions().contains("a", SchemaRef.of(1)))
                .isTrue();
    }

    private void act() {
        String subject = "s" + random.nextInt(3);
        switch (random.nextInt(12)) {
            case 0 -> nodes[random.nextInt(3)] = new Node();
            case 1 -> log.compact(false);
            case 2 -> { // Tombstones expire while the nodes are idle, and some of them are behind (R3).
                run(Integer.MAX_VALUE);
                nowNanos += TimeUnit.MILLISECONDS.toNanos(TOMBSTONE_MILLIS + 1);
                log.compact(true);
            }
            case 3 -> {
                var level = SchemaConfig.newBuilder().setCompatibilityValue(1 + random.nextInt(7));
                var request = AlterSchemaConfigRequest.newBuilder()
                        .setSubject(subject)
                        .setSet(level)
                        .build();
                any().write(state -> ConfigChange.decide(state, request));
            }
            case 4, 5, 6, 7 -> {
                var request = DeleteSchemasRequest.newBuilder()
                        .setSubject(subject)
                        .setPermanent(!subject.equals("s0") && random.nextBoolean());
                if (random.nextBoolean()) {
                    request.setVersion(random.nextInt(4));
                }
                any().write(state -> Deletion.decide(state, request.build()));
            }
            default -> register(subject);
        }
    }

    /** Subject s0 is never deleted permanently, so every node must find its ids after a barrier. */
    private void register(String subject) {
        var request = RegisterSchemaRequest.newBuilder()
                .setSubject(subject)
                .setSchema(Schema.newBuilder().setText(TestRegistry.avro("f" + random.nextInt(40) + "?")))
                .build();
        checks.add(any().write(state -> Registration.decide(state, PARSER, request))
                .thenCompose(response -> {
                    SchemaVersion version = response.getVersion();
                    assertThat(acknowledged.computeIfAbsent(version.getId(), id -> version.getSchema()))
                            .isEqualTo(version.getSchema());
                    return any().tail
                            .barrier()
                            .thenAccept(copy -> assertThat(!subject.equals("s0")
                                            || copy.state().versions().contains(subject, SchemaRef.of(version.getId())))
                                    .isTrue());
                }));
    }

    private Node any() {
        return nodes[random.nextInt(nodes.length)];
    }

    private void run(int steps) {
        for (int i = 0; i < steps && !pending.isEmpty(); i++) {
            pending.remove(random.nextInt(pending.size())).run();
        }
    }
}
