// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.error.BrokerException;
import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.queue.AcquiredRecords;
import io.varve.broker.queue.QueueSession;
import io.varve.broker.security.Caller;
import io.varve.group.GroupSettings;
import io.varve.proto.v1.CreateQueueRequest;
import io.varve.proto.v1.DeleteRecordsRequest;
import io.varve.proto.v1.DeleteRecordsResult;
import io.varve.proto.v1.DescribeQueuesRequest;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.QueueDescription;
import io.varve.proto.v1.QueuePartitionDescription;
import io.varve.proto.v1.RecordsToDelete;
import io.varve.queue.core.Ack;
import io.varve.queue.core.QueueCore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;

/** A broker that coordinates all queues and groups and leads the partitions of {@link #TOPIC}, with real workers. */
final class AdminFixture implements AutoCloseable {
    static final String QUEUE = "mailers";
    static final String TOPIC = TestDataPlane.NAME;

    final TestDataPlane node;
    final TestBroker cluster;
    final QueueAdmin admin;
    private final List<QueueSession> sessions = new ArrayList<>();

    AdminFixture(Path directory) {
        node = new TestDataPlane(directory);
        node.image.coordinate(GroupSettings.TOPIC);
        cluster = new TestBroker(node).topics("unread").withGroups().withQueues();
        admin = cluster.broker.queues().admin();
    }

    static Caller root() {
        return Caller.cluster();
    }

    static Error refusal(CompletableFuture<?> call) {
        Throwable failure = call.handle((answer, thrown) -> thrown).join();
        assertThat(BrokerException.unwrap(failure)).isInstanceOf(BrokerException.class);
        return BrokerException.errorOf(failure);
    }

    static CreateQueueRequest.Builder creation() {
        return CreateQueueRequest.newBuilder().setQueue(QUEUE).addTopics(TOPIC);
    }

    void create() {
        admin.createQueue(root(), creation().setNoDeadLetterTopic(true).build()).join();
    }

    QueueDescription describe(Caller caller, String queue) {
        return admin.describeQueues(
                        caller,
                        DescribeQueuesRequest.newBuilder().addQueues(queue).build())
                .join()
                .getQueues(0);
    }

    QueuePartitionDescription first() {
        return describe(root(), QUEUE).getPartitions(0);
    }

    /** Deletes the records of partition 0 below this offset. */
    void trim(long offset) {
        var request = DeleteRecordsRequest.newBuilder()
                .addPartitions(RecordsToDelete.newBuilder().setTopic(TOPIC).setBeforeOffset(offset));
        assertThat(cluster.broker
                        .admin()
                        .topics()
                        .deleteRecords(root(), request.build())
                        .join()
                        .getResultsList())
                .noneMatch(DeleteRecordsResult::hasError);
    }

    /** Returns a worker that is attached to partition 0. */
    QueueSession worker() {
        QueueSession session = cluster.broker.queues().session(root(), QUEUE, new QueueSession.Listener() {
            @Override
            public void onDetached(UUID topicId, int partition, Error why) {}

            @Override
            public void onStall(Error why, boolean othersWait) {}
        });
        sessions.add(session);
        session.attach(TestDataPlane.TOPIC, 0);
        return session;
    }

    /** Acquires exactly this many records, and returns their offsets. */
    static List<Long> take(QueueSession worker, int count) {
        List<Long> offsets = new ArrayList<>();
        while (offsets.size() < count) {
            var fetched = worker.fetch(count - offsets.size(), 1 << 20, Duration.ofSeconds(10), false, 0)
                    .join();
            assertThat(fetched).isNotEmpty();
            for (AcquiredRecords records : fetched) {
                records.ranges()
                        .forEach(range -> LongStream.rangeClosed(range.firstOffset(), range.lastOffset())
                                .forEach(offsets::add));
                records.batches().release();
                worker.flushed(records.sizeBytes());
            }
        }
        return offsets;
    }

    static void acknowledge(QueueSession worker, long first, long last, Ack.Action action) {
        assertThat(worker.acknowledge(TestDataPlane.TOPIC, 0, List.of(Ack.of(first, last, action, null)), true, true)
                        .join())
                .isEmpty();
    }

    @Override
    public void close() {
        sessions.forEach(session -> session.close(QueueCore.Departure.RETURNED));
        cluster.close();
        node.close();
    }
}
