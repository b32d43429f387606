// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import io.varve.cli.CommandFailure;
import io.varve.cli.Console;
import io.varve.cli.Failures;
import io.varve.cli.Units;
import io.varve.client.ConsumerRecord;
import io.varve.client.Delivery;
import io.varve.proto.AclWords;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Holds the options of one run of {@code consume --queue}, and tracks its acknowledgements. Thread-safe. */
final class QueueWork {
    enum Decision {
        ACCEPTED,
        RELEASED,
        REJECTED,
        RETURNED
    }

    private final Console console;
    private final String queue;
    private final long limit;
    private final BooleanSupplier isFinished;

    private final Map<Decision, Long> confirmed = new EnumMap<>(Decision.class); // guarded by this
    private long inFlight; // guarded by this
    private long unconfirmed; // guarded by this
    private @Nullable CommandFailure firstFailure; // guarded by this

    /** @param isFinished is called whenever the worker is idle, and may throw to give up */
    QueueWork(Console console, String queue, long limit, BooleanSupplier isFinished) {
        this.console = console;
        this.queue = queue;
        this.limit = limit;
        this.isFinished = isFinished;
    }

    String queue() {
        return queue;
    }

    long limit() {
        return limit;
    }

    /** Returns whether an idle worker should end. A decision in flight may still make the next record of a key available. */
    boolean isFinished() {
        synchronized (this) {
            if (inFlight > 0) {
                return false;
            }
        }
        return isFinished.getAsBoolean();
    }

    /** Counts a decision when its confirmation arrives. The queue's lock limit bounds the number in flight. */
    void track(Delivery<byte[], byte[]> delivery, Decision decision, CompletableFuture<Void> confirmation) {
        synchronized (this) {
            inFlight++;
        }
        ConsumerRecord<byte[], byte[]> record = delivery.record();
        var unused = confirmation.whenComplete((nothing, error) -> settled(record, decision, error));
    }

    private synchronized void settled(
            ConsumerRecord<byte[], byte[]> record, Decision decision, @Nullable Throwable error) {
        if (error == null) {
            confirmed.merge(decision, 1L, Long::sum);
        } else if (unconfirmed++ == 0) {
            firstFailure = Failures.of(error);
            console.note(name(record) + " may be delivered again: " + firstFailure.message());
        }
        inFlight--;
        notifyAll();
    }

    /** Waits for the outcomes, which the client's request timeout bounds, prints the counts, and throws if one has failed. */
    synchronized void report() throws InterruptedException {
        while (inFlight > 0) {
            wait();
        }
        List<String> counts = new ArrayList<>();
        for (Decision decision : Decision.values()) {
            long count = confirmed.getOrDefault(decision, 0L);
            if (count > 0 || decision == Decision.ACCEPTED) {
                counts.add(Units.grouped(count) + " " + decision.name().toLowerCase(Locale.ROOT));
            }
        }
        console.err().println("queue " + AclWords.shell(queue) + ": " + String.join(", ", counts));
        if (firstFailure != null) {
            throw firstFailure.withMessage(Units.grouped(unconfirmed)
                    + (unconfirmed == 1 ? " acknowledgement was" : " acknowledgements were")
                    + " not confirmed: " + firstFailure.message());
        }
    }

    static String name(ConsumerRecord<?, ?> record) {
        return "offset " + record.offset() + " of " + record.topic() + ":" + record.partition();
    }
}
