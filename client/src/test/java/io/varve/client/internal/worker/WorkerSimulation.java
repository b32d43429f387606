// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.worker;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.client.fake.FakeQueue;
import io.varve.client.internal.Errors;
import io.varve.client.internal.producer.TopicView;
import io.varve.proto.ErrorReasons;
import io.varve.proto.Uuids;
import io.varve.proto.v1.AckAction;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.WorkDetached;
import io.varve.proto.v1.WorkPartition;
import io.varve.proto.v1.WorkRequest;
import io.varve.proto.v1.WorkResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * One {@link WorkerCore} with handlers, a network and a {@link FakeQueue}, in virtual time. Partition p starts on node
 * p % 3 + 1. The core is flushed only after events and at the times that it asks for.
 */
final class WorkerSimulation implements WorkerPort {
    static final long MS = 1_000_000;
    static final long SECOND = 1_000 * MS;
    private static final UUID TOPIC = new UUID(1, 1);

    final Random random;
    final WorkerCore core;
    final FakeQueue queue;
    final List<TopicView.Leader> leaders = new ArrayList<>();
    final List<Job> started = new ArrayList<>();
    final Map<Decision, Optional<ErrorDetails>> outcomes = new IdentityHashMap<>();
    final List<Decision> decisions = new ArrayList<>();
    final Set<Integer> silentNodes = new HashSet<>();
    ToLongFunction<Job> durations = job -> MS / 100;
    Function<Job, AckAction> actions = job -> AckAction.ACK_ACTION_ACCEPT;
    int recordBytes = 100;
    boolean topicExists = true;
    long now;
    int running;
    int mostUnstarted;
    int requests;

    private final int concurrency;
    private final List<Long> endOffsets = new ArrayList<>();
    private final Map<Integer, Stream> streams = new LinkedHashMap<>();
    private final PriorityQueue<Event> events =
            new PriorityQueue<>(Comparator.comparingLong(Event::at).thenComparingLong(Event::number));
    private long lastEvent;
    private long wake;
    private long queueMs;

    private record Event(long at, long number, Runnable action) {}

    private final class Stream {
        final FakeQueue.Session session;
        long upAt;
        long downAt;
        boolean isHalfClosed;
        boolean isBroken;

        Stream(int number, int node) {
            session = queue.open(node, response -> {
                downAt = Math.max(downAt, now + latency());
                at(downAt, () -> {
                    if (!isBroken && !silentNodes.contains(node)) {
                        deliver(number, response);
                    }
                });
            });
        }

        void up(Runnable action) {
            assertThat(isHalfClosed).isFalse();
            upAt = Math.max(upAt, now + latency());
            at(upAt, () -> {
                if (!isBroken && !silentNodes.contains(session.node)) {
                    action.run();
                }
            });
        }
    }

    WorkerSimulation(long seed, int partitions, int concurrency) {
        this(seed, partitions, concurrency, 10_000);
    }

    WorkerSimulation(long seed, int partitions, int concurrency, int prefetchRecords) {
        this.random = new Random(seed);
        this.concurrency = concurrency;
        this.core = new WorkerCore(
                new WorkerSettings("q", List.of("t"), prefetchRecords, 1 << 20, 900 * SECOND, 10 * SECOND), this);
        this.queue = new FakeQueue(p -> leaders.get(p.getPartition()).node(), p -> endOffsets.get(p.getPartition()));
        for (int p = 0; p < partitions; p++) {
            addPartition();
        }
    }

    static WorkPartition name(int partition) {
        return WorkPartition.newBuilder()
                .setTopicId(Uuids.toBytes(TOPIC))
                .setPartition(partition)
                .build();
    }

    void addPartition() {
        leaders.add(new TopicView.Leader(leaders.size() % 3 + 1, 1));
        endOffsets.add(0L);
        refresh("t");
    }

    void produce(int partition, int records) {
        endOffsets.set(partition, endOffsets.get(partition) + records);
        queue.entries(name(partition));
        queue.dispatch();
    }

    /** @param newsNanos how long the worker's metadata lags, unless it asks */
    void elect(int partition, int node, long newsNanos) {
        leaders.set(partition, new TopicView.Leader(node, leaders.get(partition).epoch() + 1));
        queue.leaderChanged(name(partition));
        at(now + newsNanos, () -> refresh("t"));
    }

    void breakStreams(int node) {
        streams.forEach((number, stream) -> {
            if (stream.session.node == node && !stream.isBroken) {
                stream.isBroken = true;
                stream.session.end(false);
                at(now + latency(), () -> core.ended(number, Errors.network("reset", Outcome.INDETERMINATE), now));
            }
        });
    }

    void at(long time, Runnable action) {
        events.add(new Event(time, ++lastEvent, action));
    }

    private long latency() {
        return MS / 10 + random.nextInt((int) MS);
    }

    void run(long nanos) {
        long end = now + nanos;
        at(now, () -> {});
        for (long next = now; next <= end; next = Math.min(wake, events.isEmpty() ? wake : events.peek().at)) {
            now = next;
            if (now / MS >= queueMs + 50) {
                queueMs = now / MS;
                queue.advanceTo(queueMs);
            }
            if (!events.isEmpty() && events.peek().at <= now) {
                events.remove().action.run();
            }
            startJobs();
            wake = core.flush(now);
            assertThat(wake).as("the time to wake").isGreaterThan(now);
            mostUnstarted = Math.max(mostUnstarted, core.unstarted());
        }
        now = end;
    }

    private void startJobs() {
        for (Job next; running < concurrency && (next = core.take(now)) != null; ) {
            Job job = next;
            assertThat(now - (long) job.payload()).as("the wait of a record").isLessThanOrEqualTo(SECOND);
            running++;
            started.add(job);
            at(now + durations.applyAsLong(job), () -> {
                running--;
                Decision decision = new Decision(job, actions.apply(job), Decision.BACK_OFF, "", null);
                decisions.add(decision);
                core.decide(decision, false, now);
            });
        }
        core.demand(concurrency - running);
    }

    private void deliver(int stream, WorkResponse response) {
        if (response.hasGrant()) {
            core.granted(stream, response.getGrant(), now, recordBytes * Lease.count(response.getGrant()), now);
        } else if (response.hasDetached()) {
            WorkDetached detached = response.getDetached();
            core.detached(stream, detached.getTopicId(), detached.getPartition(), Errors.of(detached.getError()), now);
        } else {
            Map<Integer, ErrorDetails> refused = new HashMap<>();
            response.getConfirmation()
                    .getRefusedList()
                    .forEach(r -> refused.put(r.getIndex(), Errors.of(r.getError())));
            core.confirmed(response.getConfirmation().getNumber(), refused, now);
        }
    }

    @Override
    public void open(int stream, int node) {
        assertThat(streams.put(stream, new Stream(stream, node))).isNull();
    }

    @Override
    public void send(int number, WorkRequest request) {
        requests++;
        Stream stream = streams.get(number);
        stream.up(() -> stream.session.receive(request));
    }

    @Override
    public void halfClose(int number) {
        Stream stream = streams.get(number);
        stream.up(() -> stream.session.end(true));
        stream.isHalfClosed = true;
    }

    @Override
    public void refresh(String topic) {
        Error missing = ErrorReasons.error(ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION, "no topic t");
        at(
                now + latency(),
                () -> core.metadata(
                        topicExists
                                ? new TopicView("t", TOPIC, null, leaders, 1 << 20)
                                : new TopicView("t", null, Errors.of(missing), List.of(), 0),
                        now));
    }

    @Override
    public void completed(List<Decision> completed, @Nullable ErrorDetails error) {
        for (Decision decision : completed) {
            assertThat(outcomes.put(decision, Optional.ofNullable(error)))
                    .as("an earlier outcome")
                    .isNull();
            Job job = decision.job();
            if (error == null && decision.action() == AckAction.ACK_ACTION_ACCEPT) {
                assertThat(queue.entries(name(job.partition())).get((int) job.offset()).isDone)
                        .isTrue(); // Q5
            }
        }
    }

    @Override
    public void retrying(ErrorDetails error, int failuresInARow) {
        assertThat(error.retriable()).isTrue();
    }

    long acks(AckAction action) {
        return queue.acks.stream().filter(range -> range.getAction() == action).count();
    }

    long unfinished() {
        return queue.count(entry -> !entry.isDone);
    }

    long locked() {
        return queue.count(entry -> entry.holder != null);
    }
}
