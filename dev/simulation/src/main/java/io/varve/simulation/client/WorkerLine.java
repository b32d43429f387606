// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.client;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A worker's connection to one node, which is one session there. <i>Confined to the worker's machine.</i> */
final class WorkerLine implements Connection.Events {
    /** A leader answers an acknowledgement within 5 seconds of a clock that may be slow. */
    private static final long ACKNOWLEDGE_TIMEOUT_NANOS = 7_000 * RoutedCalls.MILLI;

    private static final long TIMEOUT_NANOS = 3_000 * RoutedCalls.MILLI;

    private record Call(long deadlineNanos, Consumer<@Nullable Object> done) {}

    private final ClientHost host;
    private final Connection connection;
    private final Consumer<WorkerLine> onUp;
    private final BiConsumer<WorkerLine, QueueRequest.Records> onPush;
    private final Map<Long, Call> calls = new TreeMap<>();
    private final List<Runnable> untilUp = new ArrayList<>();
    private long lastNumber;
    private long usedNanos;
    private boolean isUp;
    private boolean isDown;

    WorkerLine(
            ClientHost host, int node, Consumer<WorkerLine> onUp, BiConsumer<WorkerLine, QueueRequest.Records> onPush) {
        this.host = host;
        this.onUp = onUp;
        this.onPush = onPush;
        this.usedNanos = host.nowNanos();
        this.connection = host.connect(node, this);
    }

    boolean isDown() {
        return isDown;
    }

    /** @param done receives the answer's value, or null if the connection ends first */
    void call(QueueRequest request, Consumer<@Nullable Object> done) {
        if (isDown) {
            host.after(RoutedCalls.MILLI, () -> done.accept(null));
            return;
        }
        long timeoutNanos = request instanceof QueueRequest.Acknowledge ? ACKNOWLEDGE_TIMEOUT_NANOS : TIMEOUT_NANOS;
        usedNanos = request instanceof QueueRequest.Poll ? usedNanos : host.nowNanos();
        calls.put(++lastNumber, new Call(host.nowNanos() + timeoutNanos, done));
        send(lastNumber, request);
    }

    void addCredit(int records) {
        send(++lastNumber, new QueueRequest.Credit(records));
    }

    private void send(long number, QueueRequest request) {
        if (!isUp) {
            untilUp.add(() -> connection.send(number, request));
        } else if (!isDown) {
            connection.send(number, request);
        }
    }

    /** Closes the connection if an answer is overdue, or the worker has had no use for this node for a long time. */
    void closeIfStale() {
        long now = host.nowNanos();
        if (now - usedNanos > ACKNOWLEDGE_TIMEOUT_NANOS
                || calls.values().stream().anyMatch(call -> call.deadlineNanos() < now)) {
            close();
        }
    }

    void close() {
        isDown = true;
        connection.close();
    }

    @Override
    public void up() {
        isUp = true;
        if (!isDown) {
            untilUp.forEach(Runnable::run);
            onUp.accept(this);
        }
    }

    @Override
    public void answered(long number, ClientAnswer answer) {
        Object value = ((ClientAnswer.Value) answer).value();
        if (number == QueueRequest.PUSHED) {
            onPush.accept(this, (QueueRequest.Records) value);
        } else {
            Objects.requireNonNull(calls.remove(number)).done().accept(value);
        }
    }

    @Override
    public void down(String why) {
        isDown = true;
        List<Call> open = List.copyOf(calls.values());
        calls.clear();
        open.forEach(call -> call.done().accept(null));
    }
}
