// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.unary;

import io.varve.broker.data.DataPlane;
import io.varve.broker.data.DataResources;
import io.varve.broker.data.PartitionLookup;
import io.varve.broker.data.ReadSession;
import io.varve.broker.error.BrokerException;
import io.varve.broker.peer.LeaderRouter.Route;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.ErrorReasons;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.ForwardReceiveRequest;
import io.varve.proto.v1.AckAction;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ReceiveRequest;
import io.varve.proto.v1.ReceiveResponse;
import io.varve.proto.v1.ReceivedRecord;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One {@code Receive}. It asks one leader first, and the others only if that one has nothing at once, so that a backlog
 * causes no surplus. The first answer with records is the response; those of later answers are returned without a
 * failure (Q6). <i>Thread-safe</i>; no method blocks.
 */
public final class ReceiveCall implements AutoCloseable {
    /** A core reads only while a worker waits (Q10), and a closed one must first open its state (Q2). */
    private static final long WAIT_MIN_MILLIS = 250;

    private static final long WAIT_MAX_MILLIS = 30_000;

    /** A leader is asked again after this time, with the partitions that it leads by then. */
    private static final long ROUND_MILLIS = 2_000;

    private static final long HEAD_START_MILLIS = 10;
    private static final long RETRY_MILLIS = 100;

    /** How long the last answers may take after the wait, unless that is more than an eighth of the caller's time. */
    private static final long GRACE_MILLIS = 1_000;

    private final WorkerCalls leaders;
    private final PartitionLookup lookup;
    private final DataResources resources;
    private final Caller caller;
    private final ReadSession memory;
    private final ReceiveRequest request;
    private final CompletableFuture<ReceiveResponse> response = new CompletableFuture<>();

    // Guarded by this.
    private final Map<Integer, Runnable> asked = new HashMap<>(); // ends the open request to each node
    private List<ReceivedRecord> delivered = List.of();
    private @Nullable Error lastError;
    private long endNanos;
    private boolean hasAnswer;
    private boolean isFinished;

    /** @param memory is charged with the response until the call is closed */
    ReceiveCall(WorkerCalls leaders, DataPlane plane, Caller caller, ReadSession memory, ReceiveRequest request) {
        this.leaders = leaders;
        this.lookup = plane.lookup();
        this.resources = plane.resources();
        this.caller = caller;
        this.memory = memory;
        this.request = request;
    }

    /** Completes on any thread, and fails with a {@link BrokerException}. */
    public CompletableFuture<ReceiveResponse> response() {
        return response;
    }

    /** Responds without records, unless the call has a response already. */
    public void stopWaiting() {
        if (finish(List.of())) {
            response.complete(ReceiveResponse.getDefaultInstance());
        }
    }

    /** The client will not get the response, so its records are returned without a failure. This also closes the call. */
    public void cancel() {
        stopWaiting();
        List<ReceivedRecord> unsent;
        synchronized (this) {
            unsent = delivered;
            delivered = List.of();
        }
        giveBack(unsent);
        close();
    }

    /** The response was sent. */
    @Override
    public void close() {
        memory.close();
    }

    void start() {
        long leftMillis = caller.timeLeft().toMillis();
        long graceMillis = Math.min(GRACE_MILLIS, leftMillis / 8);
        long wantedMillis = Math.max(WAIT_MIN_MILLIS, Math.min(request.getMaxWaitMs(), WAIT_MAX_MILLIS));
        long waitMillis = Math.min(wantedMillis, leftMillis - 2 * graceMillis);
        synchronized (this) {
            endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(waitMillis);
        }
        var timer = resources.timers().schedule(this::timeUp, waitMillis + graceMillis, TimeUnit.MILLISECONDS);
        var unused = response.whenComplete((result, failure) -> timer.cancel(false));
        watchLeaders();
        ask(true);
        resources.schedule(() -> ask(false), HEAD_START_MILLIS);
    }

    private void watchLeaders() {
        leaders.watch(request.getTopic(), response, () -> resources.schedule(this::askAgain, 0));
    }

    /** The open requests name the partitions that their nodes led before, and a replaced leader may never answer. */
    private void askAgain() {
        watchLeaders();
        List<Runnable> open;
        synchronized (this) {
            open = List.copyOf(asked.values());
        }
        open.forEach(Runnable::run);
        ask(false);
    }

    void fail(Error error) {
        if (finish(List.of())) {
            response.completeExceptionally(new BrokerException(error));
        }
    }

    /** Asks the leaders that have no open request, or only that of a random partition. */
    private void ask(boolean onlyOne) {
        TopicImage topic;
        try {
            topic = lookup.topic(request.getTopic());
        } catch (BrokerException deleted) {
            fail(deleted.error());
            return;
        }
        Map<Route, List<PartitionImage>> led = leaders.byLeader(topic);
        if (led.isEmpty()) {
            String message = "no partition of topic " + topic.name() + " has a leader";
            onEmpty(ErrorReasons.error(ErrorReason.ERROR_REASON_LEADER_NOT_AVAILABLE, message));
            return;
        }
        List<Route> routes = led.entrySet().stream()
                .flatMap(one -> one.getValue().stream().map(partition -> one.getKey()))
                .toList();
        Route first = routes.get(ThreadLocalRandom.current().nextInt(routes.size()));
        led.forEach((route, partitions) -> {
            if (!onlyOne || route.node() == first.node()) {
                ask(route, topic, partitions);
            }
        });
    }

    private void ask(Route route, TopicImage topic, List<PartitionImage> partitions) {
        long id = ThreadLocalRandom.current().nextLong();
        long waitMillis;
        synchronized (this) {
            if (isFinished || asked.putIfAbsent(route.node(), () -> leaders.end(route, id)) != null) {
                return;
            }
            waitMillis = Math.min(ROUND_MILLIS, Math.max(1, leftMillis()));
        }
        var forwarded = ForwardReceiveRequest.newBuilder()
                .setId(id)
                .setQueue(request.getQueue())
                .setTopicId(Uuids.toBytes(topic.id()))
                .setMaxRecords(Math.max(1, request.getMaxRecords()))
                .setMaxWaitMs((int) waitMillis)
                .setLockMs(request.getLockMs());
        partitions.forEach(partition -> forwarded.addPartitions(partition.partition()));
        var unused = leaders.receive(route, forwarded.build()).whenComplete((answer, failure) -> {
            synchronized (this) {
                asked.remove(route.node());
            }
            if (failure != null) {
                onEmpty(BrokerException.errorOf(failure));
            } else if (answer.getRecordsCount() == 0) {
                onEmpty(null);
            } else {
                onRecords(answer.getRecordsList());
            }
        });
    }

    private void onRecords(List<ReceivedRecord> records) {
        if (!finish(records)) {
            giveBack(records);
            return;
        }
        var answer = ReceiveResponse.newBuilder().addAllRecords(records);
        long bytes =
                records.stream().mapToLong(ReceivedRecord::getSerializedSize).sum();
        memory.sending(bytes);
        caller.activity().in(request.getTopic()).consumed(bytes);
        response.complete(answer.setThrottleMs(caller.consumed(bytes)).build()); // Q22
    }

    /** @param error null if the leader had no records */
    private void onEmpty(@Nullable Error error) {
        if (error != null && !error.getRetriable()) {
            fail(error);
            return;
        }
        long pauseMillis = error == null ? 1 : RETRY_MILLIS;
        synchronized (this) {
            hasAnswer |= error == null;
            lastError = error == null ? lastError : error;
            if (!isFinished && leftMillis() > pauseMillis) {
                resources.schedule(() -> ask(false), pauseMillis);
                return;
            }
            if (!asked.isEmpty()) {
                return;
            }
        }
        timeUp();
    }

    /** The call fails only if no leader could be asked, because the other partitions of the topic still work. */
    private void timeUp() {
        Error error;
        synchronized (this) {
            error = hasAnswer ? null : lastError;
        }
        if (error != null) {
            fail(error);
        } else {
            stopWaiting();
        }
    }

    /** Ends the open requests, and returns false if the call was finished before. */
    private boolean finish(List<ReceivedRecord> records) {
        List<Runnable> open;
        synchronized (this) {
            if (isFinished) {
                return false;
            }
            isFinished = true;
            delivered = records;
            open = List.copyOf(asked.values());
        }
        open.forEach(Runnable::run);
        return true;
    }

    /** If this fails, the locks expire. */
    private void giveBack(List<ReceivedRecord> records) {
        var ranges = records.stream()
                .map(record -> TextReceipt.parse(request.getQueue(), record.getReceipt()))
                .map(receipt ->
                        receipt.range().setAction(AckAction.ACK_ACTION_RETURN).build())
                .toList();
        var unused = leaders.acknowledge(request.getQueue(), ranges);
    }

    private synchronized long leftMillis() {
        return TimeUnit.NANOSECONDS.toMillis(endNanos - System.nanoTime());
    }
}
