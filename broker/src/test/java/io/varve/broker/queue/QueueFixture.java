// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.data.AppendOptions;
import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.fixture.TestProducer;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.GroupConfig;
import io.varve.metadata.image.GroupConfigCatalog;
import io.varve.metadata.image.MetadataRecord.GroupConfigRecord;
import io.varve.proto.v1.Acks;
import io.varve.transport.ProduceBatch;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A broker with real partitions and cores. After each test, all buffers must be released and all budgets empty. */
@SuppressWarnings("NullAway.Init")
@Timeout(60)
abstract class QueueFixture {
    static final String QUEUE = "mailers";

    @TempDir
    Path directory;

    TestDataPlane node;
    TestBroker broker;
    private final List<TestWorker> workers = new ArrayList<>();

    void start() {
        start(setup -> {});
    }

    void start(Consumer<TestDataPlane.Setup> changes) {
        TestDataPlane.Setup setup = new TestDataPlane.Setup();
        changes.accept(setup);
        node = new TestDataPlane(directory, setup);
        broker = new TestBroker(node).withQueues();
        configure(QUEUE, Map.of());
    }

    @AfterEach
    void close() {
        workers.forEach(TestWorker::close);
        broker.close();
        node.close();
        assertThat(broker.queues.parts.slicersBytes).hasValue(0);
        assertThat(broker.queues.parts.unansweredAcks).hasValue(0);
        assertThat(broker.queues.parts.sessionCount).hasValue(0);
    }

    /** Replaces a queue's configs. It begins at the earliest offset unless they say otherwise. */
    void configure(String queue, Map<String, String> configs) {
        Map<String, String> all = new HashMap<>(configs);
        all.putIfAbsent(GroupConfigCatalog.AUTO_OFFSET_RESET, "earliest");
        node.image.plus(new GroupConfigRecord(queue, GroupConfig.of(all)));
        broker.queues.imageChanged();
    }

    /** Returns an attached worker of partition 0. */
    TestWorker worker() {
        return session(Caller.cluster(), QUEUE).attach();
    }

    TestWorker session(Caller caller, String queue) {
        TestWorker worker = new TestWorker(broker.broker.queues(), caller, queue, TestDataPlane.TOPIC);
        workers.add(worker);
        return worker;
    }

    void append(ByteBuffer batch) {
        byte[] bytes = new byte[batch.remaining()];
        batch.get(bytes);
        TestProducer.append(
                node,
                Caller.cluster(),
                new ProduceBatch(0, TestDataPlane.TOPIC, 0, 0, Acks.ACKS_ALL, 0, node.buffer(bytes)),
                AppendOptions.DEFAULT);
    }
}
