// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import io.varve.client.ConsumerRecord;
import io.varve.client.Delivery;
import io.varve.client.internal.messages.ReturnableDelivery;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A delivery that remembers its decision. Thread-safe. */
final class FakeDelivery implements Delivery<byte[], byte[]>, ReturnableDelivery {
    final CompletableFuture<String> decision = new CompletableFuture<>();
    private final ConsumerRecord<byte[], byte[]> record;
    private final CompletableFuture<Void> confirmation;

    FakeDelivery(long offset, byte @Nullable [] key, String value, CompletableFuture<Void> confirmation) {
        this.record = new ConsumerRecord<>(
                "mails", 2, offset, 1_000, 0, key, value.getBytes(StandardCharsets.UTF_8), List.of());
        this.confirmation = confirmation;
    }

    /** Returns deliveries whose decisions are confirmed at once. */
    static List<FakeDelivery> of(String... values) {
        List<FakeDelivery> all = new ArrayList<>();
        for (String value : values) {
            all.add(new FakeDelivery(all.size(), null, value, CompletableFuture.allOf()));
        }
        return all;
    }

    static List<String> decisions(List<FakeDelivery> deliveries) {
        return deliveries.stream().map(one -> one.decision.getNow("none")).toList();
    }

    @Override
    public ConsumerRecord<byte[], byte[]> record() {
        return record;
    }

    @Override
    public int deliveryCount() {
        return 3;
    }

    @Override
    public CompletableFuture<Void> ack() {
        return decide("accept");
    }

    @Override
    public CompletableFuture<Void> retryAfter(Duration delay) {
        return decide("retry after " + delay);
    }

    @Override
    public CompletableFuture<Void> release(String reason) {
        return decide("release: " + reason);
    }

    @Override
    public CompletableFuture<Void> reject(String reason) {
        return decide("reject: " + reason);
    }

    @Override
    public CompletableFuture<Void> renew() {
        return confirmation;
    }

    @Override
    public CompletableFuture<Void> giveBack() {
        return decide("return");
    }

    private CompletableFuture<Void> decide(String what) {
        decision.complete(what);
        return confirmation;
    }
}
