// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.errors.SchemaRegistryUnavailableException;
import io.varve.client.internal.Errors;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;

/** Helpers for tests whose records have the values v0, v1 and so on. */
final class NumberedValues {
    /** Cannot read the value v1. */
    static final Serde<String> PICKY = new Serde<>() {
        @Override
        public byte[] serialize(String topic, String value) {
            throw new IllegalArgumentException("no");
        }

        @Override
        public String deserialize(String topic, byte[] bytes) {
            if (bytes[1] == '1') {
                throw new IllegalArgumentException("I do not like ones");
            }
            return new String(bytes, StandardCharsets.UTF_8);
        }
    };

    private NumberedValues() {}

    /** Returns a serde whose schema registry is unavailable the first time that it reads v1. */
    static Serde<String> withRegistryOutage() {
        AtomicBoolean isDown = new AtomicBoolean(true);
        return new Serde<>() {
            @Override
            public byte[] serialize(String topic, String value) {
                throw new UnsupportedOperationException();
            }

            @Override
            public String deserialize(String topic, byte[] bytes) {
                if (bytes[1] == '1' && isDown.getAndSet(false)) {
                    throw new SchemaRegistryUnavailableException(
                            Errors.local(ErrorCode.UNAVAILABLE, "SCHEMA_REGISTRY_UNAVAILABLE", "down", ""));
                }
                return new String(bytes, StandardCharsets.UTF_8);
            }
        };
    }

    static List<String> values(int from, int to) {
        return IntStream.range(from, to).mapToObj(i -> "v" + i).toList();
    }

    /** Polls until it has this many values, and fails if a poll returns none. */
    static List<String> read(Consumer<String, String> consumer, int count) {
        List<String> values = new ArrayList<>();
        while (values.size() < count) {
            ConsumerRecords<String, String> records = consumer.poll(Duration.ofSeconds(20));
            assertThat(records.isEmpty()).as("after %s records", values.size()).isFalse();
            records.forEach(r -> values.add(r.value()));
        }
        return values;
    }
}
