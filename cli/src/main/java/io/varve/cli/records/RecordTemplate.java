// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import io.varve.client.Header;
import io.varve.client.ProducerRecord;
import java.time.Instant;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The record fields from the command line. A key or partition in the input takes precedence. Immutable. */
record RecordTemplate(
        String topic,
        @Nullable Integer partition,
        byte @Nullable [] key,
        List<Header> headers,
        @Nullable Supplier<Instant> dueTimes) {
    ProducerRecord<byte[], byte[]> of(byte @Nullable [] value) {
        return delayed(new ProducerRecord<>(topic, partition, null, key, value, headers));
    }

    ProducerRecord<byte[], byte[]> of(RecordSource.InputRecord input) {
        return delayed(new ProducerRecord<>(
                topic,
                input.partition() == null ? partition : input.partition(),
                input.timestampMillis(),
                input.key() == null ? key : input.key(),
                input.value(),
                all(input.headers())));
    }

    private ProducerRecord<byte[], byte[]> delayed(ProducerRecord<byte[], byte[]> record) {
        return dueTimes == null ? record : record.deliverAt(dueTimes.get());
    }

    /** Returns the input's headers, followed by those from the command line, which count as newer. */
    private List<Header> all(List<Header> ofInput) {
        if (ofInput.isEmpty() || headers.isEmpty()) {
            return ofInput.isEmpty() ? headers : ofInput;
        }
        return Stream.concat(ofInput.stream(), headers.stream()).toList();
    }
}
