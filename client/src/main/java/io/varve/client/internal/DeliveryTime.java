// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.Header;
import io.varve.client.Outcome;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The header that delays a record in queues (Q14). Its value is milliseconds since the Unix epoch, as text. */
public final class DeliveryTime {
    private static final String HEADER = "varve.deliver.at";

    private DeliveryTime() {}

    /** Returns the header for a time, rounded up to a millisecond so that the record is never early. */
    public static Header header(Instant time) {
        if (time.isBefore(Instant.EPOCH)) {
            throw new IllegalArgumentException("the delivery time " + time + " is before the Unix epoch");
        }
        return Header.of(HEADER, Long.toString(time.plusNanos(999_999).toEpochMilli()));
    }

    /** Returns a mutable copy of the headers without any delivery time. */
    public static List<Header> without(List<Header> headers) {
        List<Header> others = new ArrayList<>(headers);
        others.removeIf(header -> header.key().equals(HEADER));
        return others;
    }

    /**
     * Returns why a topic cannot honour the record's delay, or null if it can. The delay counts from the record's timestamp or the present,
     * whichever is later.
     *
     * @param retentionMs 0 for no limit
     */
    public static @Nullable ErrorDetails refusal(
            String topic, boolean allowsDelays, long retentionMs, List<Header> headers, long timestampMs) {
        for (int i = 0; i < headers.size(); i++) {
            Header header = headers.get(i);
            if (!header.key().equals(HEADER)) {
                continue;
            }
            long delayMs = Math.max(0, millis(header.value())) - Math.max(timestampMs, System.currentTimeMillis());
            if (delayMs > 0 && !allowsDelays) {
                return refused(
                        topic,
                        "does not have delayed.delivery=true, so queues would deliver this delayed record at once",
                        "set delayed.delivery=true on the topic, or send the record without the header " + HEADER);
            }
            if (retentionMs > 0 && delayMs >= retentionMs) {
                return refused(
                        topic,
                        "keeps records for " + retentionMs + " ms, which is shorter than this one's delay of " + delayMs
                                + " ms",
                        "raise the topic's retention.ms above the delay");
            }
        }
        return null;
    }

    private static long millis(byte @Nullable [] value) {
        try {
            return value == null ? 0 : Long.parseLong(new String(value, UTF_8));
        } catch (NumberFormatException e) {
            return 0;
        }
    }

    private static ErrorDetails refused(String topic, String problem, String hint) {
        return new ErrorDetails(
                ErrorCode.INVALID_ARGUMENT,
                "INVALID_RECORD",
                "topic " + topic + " " + problem,
                hint,
                false,
                Outcome.NOT_APPLIED,
                Map.of("topic", topic),
                null);
    }
}
