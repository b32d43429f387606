// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.listen;

import io.varve.client.BatchListener;
import io.varve.client.Batching;
import io.varve.client.ConsumerRecord;
import io.varve.client.RecordFailure;
import io.varve.client.Serde;
import io.varve.client.Tracing;
import io.varve.client.errors.SchemaRegistryUnavailableException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/** Passes records to the application's listener, and repeats the calls that fail. A listener of single records has batches of one. <i>Thread-safe.</i> */
public final class ListenerInvoker<K, V> {
    private static final long SLOW_CALL_NANOS = 60_000_000_000L;

    final Batching batching;
    private final Serde<K> keySerde;
    private final Serde<V> valueSerde;
    private final BatchListener<K, V> listener;
    private final LongAdder done = new LongAdder();
    private final Set<Delivery> started = ConcurrentHashMap.newKeySet();

    public ListenerInvoker(Serde<K> keySerde, Serde<V> valueSerde, BatchListener<K, V> listener, Batching batching) {
        this.keySerde = keySerde;
        this.valueSerde = valueSerde;
        this.listener = listener;
        this.batching = batching;
    }

    long done() {
        return done.sum();
    }

    Optional<String> blockedBy() {
        return started.stream().map(Delivery::problem).flatMap(Optional::stream).findAny();
    }

    /** The subscription's callbacks, which run on the listener's threads. */
    interface Owner {
        /** Reports that a record is no longer in flight, whether or not it was processed. */
        void released();

        /** Reports a failure that ends the subscription. */
        void failed(Throwable failure);

        /** Starts the span of an attempt. */
        Tracing.ProcessSpan trace(ConsumerRecord<?, ?> record);
    }

    /** A record on its way through the listener. */
    static final class Item {
        private final ConsumerRecord<byte[], byte[]> record;
        private final RunningCalls calls;
        private final Runnable finish;

        /** Whether it has failed a batch, and gets calls of its own. */
        private boolean isAlone;

        /** Set once no retry is left. */
        private FailurePolicy.@Nullable Failure finalFailure;

        private boolean isOver;

        /** @param finish lets commits pass the record */
        Item(ConsumerRecord<byte[], byte[]> record, RunningCalls calls, Runnable finish) {
            this.record = record;
            this.calls = calls;
            this.finish = finish;
        }
    }

    Delivery deliver(Item first, FailurePolicy policy, Owner owner) {
        return new Delivery(first, policy, owner);
    }

    /** One batch. It takes records until its lane starts it, and has waited for more. A failure may divide it into several calls. */
    final class Delivery implements Lanes.Work {
        private final FailurePolicy policy;
        private final Owner owner;
        private final long dueNanos = System.nanoTime() + batching.maxWait().toNanos();
        private final List<Item> items = new ArrayList<>(1); // guarded by this until it is closed
        private boolean isClosed; // guarded by this
        private int attempts;
        private volatile long callNanos; // volatile: any thread reads these two
        private volatile @Nullable String problem;

        private Delivery(Item first, FailurePolicy policy, Owner owner) {
            this.policy = policy;
            this.owner = owner;
            items.add(first);
        }

        synchronized boolean tryAdd(Item item) {
            if (isClosed || items.size() == batching.maxRecords()) {
                return false;
            }
            items.add(item);
            if (items.size() == batching.maxRecords()) {
                notifyAll();
            }
            return true;
        }

        /** Each lane of batches has a thread, so waiting here keeps none from the others. */
        private synchronized void close() {
            try {
                while (!isClosed && items.size() < batching.maxRecords() && dueNanos - System.nanoTime() > 0) {
                    TimeUnit.NANOSECONDS.timedWait(this, dueNanos - System.nanoTime());
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt(); // The subscription has ended, and abandoned the records.
            }
            isClosed = true;
        }

        @Override
        public long attempt() {
            close();
            callNanos = System.nanoTime();
            started.add(this);
            long pause = FINISHED;
            while (pause == FINISHED && !items.isEmpty()) {
                pause = nextCall();
            }
            if (pause == FINISHED) {
                started.remove(this);
            }
            return pause;
        }

        private Optional<String> problem() {
            long runningNanos = System.nanoTime() - callNanos;
            return Optional.ofNullable(problem)
                    .or(() -> runningNanos < SLOW_CALL_NANOS
                            ? Optional.empty()
                            : Optional.of("a call of the listener has run for "
                                    + TimeUnit.NANOSECONDS.toSeconds(runningNanos) + " s"));
        }

        private long nextCall() {
            List<Item> call = new ArrayList<>(items.size());
            for (Item item : items) {
                if (!call.isEmpty() && (item.isAlone || call.get(0).isAlone)) {
                    break;
                }
                item.isOver = !item.calls.begin();
                if (!item.isOver) {
                    call.add(item);
                }
            }
            try {
                return call.isEmpty()
                        ? FINISHED
                        : call.get(0).finalFailure != null ? giveUp(call.get(0)) : traced(call);
            } finally {
                call.forEach(item -> item.calls.end());
                int before = items.size();
                items.removeIf(item -> item.isOver);
                for (int released = items.size(); released < before; released++) {
                    owner.released();
                }
            }
        }

        /** The spans include the write of a dead letter, which thereby continues the trace of the last attempt. */
        private long traced(List<Item> call) {
            List<Tracing.ProcessSpan> spans = new ArrayList<>(call.size());
            try {
                call.forEach(item -> spans.add(owner.trace(item.record)));
                return handle(call, spans);
            } finally {
                spans.reversed().forEach(Tracing.ProcessSpan::close);
            }
        }

        private long handle(List<Item> call, List<Tracing.ProcessSpan> spans) {
            List<ConsumerRecord<K, V>> records = new ArrayList<>(call.size());
            try {
                for (Item item : call) {
                    records.add(FailurePolicy.decode(item.record, keySerde, valueSerde));
                }
                listener.onBatch(Collections.unmodifiableList(records));
            } catch (Throwable e) { // The retry policy also applies to an Error from the listener.
                spans.forEach(span -> span.failed(e));
                if (records.size() == call.size()) {
                    return e instanceof RecordFailure named && named.index() >= 0 && named.index() < call.size()
                            ? failed(call, named.index(), Objects.requireNonNull(named.getCause()))
                            : failed(call, e);
                }
                if (e instanceof SchemaRegistryUnavailableException) {
                    problem = e.getMessage();
                    return FailurePolicy.REGISTRY_PAUSE_NANOS;
                }
                return failed(call, records.size(), e);
            }
            done.add(call.size());
            call.forEach(this::finish);
            return FINISHED;
        }

        /** The records before the one at fault are passed again too, because the listener may have rolled them back. */
        private long failed(List<Item> call, int index, Throwable error) {
            if (call.size() == 1) {
                return failed(call, error);
            }
            Item item = call.get(index);
            var failure = new FailurePolicy.Failure(error, 1);
            item.isAlone = true;
            item.finalFailure = policy.mayRetry(failure) ? null : failure;
            attempts = 0;
            return FINISHED;
        }

        private long failed(List<Item> call, Throwable error) {
            var failure = new FailurePolicy.Failure(error, ++attempts);
            if (policy.mayRetry(failure)) {
                problem = FailurePolicy.describe(call.get(0).record, failure);
                return policy.retryNanos(call.get(0).record, failure);
            }
            for (Item item : call) {
                item.isAlone = true;
                item.finalFailure = new FailurePolicy.Failure(error, attempts);
            }
            return giveUp(call.get(0));
        }

        private long giveUp(Item item) {
            if (item.calls.isAbandoned()) { // The partition's next owner reads the record again.
                item.isOver = true;
                return FINISHED;
            }
            switch (policy.giveUp(item.record, Objects.requireNonNull(item.finalFailure))) {
                case FailurePolicy.Verdict.Settled _ -> finish(item);
                case FailurePolicy.Verdict.Waiting(String why) -> {
                    problem = why;
                    return FailurePolicy.DEAD_LETTER_PAUSE_NANOS;
                }
                case FailurePolicy.Verdict.Stop(Throwable failure) -> {
                    var unused = item.calls.abandon(); // No later record may start while the subscription ends.
                    item.isOver = true;
                    owner.failed(failure);
                }
            }
            return FINISHED;
        }

        private void finish(Item item) {
            item.finish.run();
            item.isOver = true;
            attempts = 0;
            problem = null;
        }
    }
}
