// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Upper bounds of the times at which a log's batches arrived (K11). Merging two spans only raises their bounds, so a few spans can describe any
 * log, and an error always keeps a record longer. <i>Immutable.</i>
 *
 * @param spans in offset order; the first begins at offset 0, and each other one where its predecessor ends
 */
public record Arrivals(List<Span> spans) {
    public static final Arrivals NONE = new Arrivals(List.of());

    /** Every batch ages from its timestamp. */
    public static final Arrivals BY_TIMESTAMPS = new Arrivals(List.of(new Span(Long.MAX_VALUE, 0, 0)));

    /** The tagged field of Kafka's Fetch request that asks for a link's arrivals, and of each partition in the response that has them (X29). */
    public static final int KAFKA_TAG = 22_101;

    /** The delay of a span whose timestamps say nothing about its arrival. Adding a time to it cannot overflow. */
    public static final long ANY_DELAY = 1L << 50;

    private static final int SPANS_MAX = 32;
    private static final int SPAN_BYTES = 3 * Long.BYTES;
    public static final int BYTES_MAX = SPANS_MAX * SPAN_BYTES;

    /** Each batch of a span had arrived at {@code millis}, and at most {@code delayMillis} after its newest timestamp. */
    public record Span(long endOffset, long millis, long delayMillis) {
        private Span joinedWith(Span next) {
            return new Span(next.endOffset, Math.max(millis, next.millis), Math.max(delayMillis, next.delayMillis));
        }
    }

    public Arrivals {
        spans = List.copyOf(spans);
    }

    /** Returns the arrivals of batches that count as having arrived at their timestamps, and by {@code millis}. */
    public static Arrivals byTimestamps(long endOffset, long millis) {
        return NONE.plus(new Span(endOffset, millis, 0));
    }

    /** Returns the offset from which nothing is known. */
    public long endOffset() {
        return spans.isEmpty() ? 0 : spans.get(spans.size() - 1).endOffset;
    }

    /** Returns the time from which the batches in a range of offsets age, or {@link Long#MAX_VALUE} if that is not known yet. */
    public long agingFrom(long fromOffset, long untilOffset, long newestTimestamp) {
        long latest = untilOffset > endOffset() ? Long.MAX_VALUE : newestTimestamp;
        long begin = 0;
        for (Span span : spans) {
            if (begin < untilOffset && span.endOffset > fromOffset) {
                long delayMillis = newestTimestamp < 0 ? ANY_DELAY : span.delayMillis;
                latest = Math.max(latest, Math.min(span.millis - delayMillis, newestTimestamp) + delayMillis);
            }
            begin = span.endOffset;
        }
        return latest;
    }

    /** Appends a span, unless it adds no offsets. At the limit, it merges the two neighbours whose batches this delays least. */
    public Arrivals plus(Span next) {
        if (next.endOffset <= endOffset()) {
            return this;
        }
        List<Span> all = new ArrayList<>(spans);
        all.add(next);
        if (all.size() > SPANS_MAX) {
            int cheapest = 0;
            for (int i = 1; i < SPANS_MAX; i++) {
                cheapest = errorMillis(all, i) < errorMillis(all, cheapest) ? i : cheapest;
            }
            all.set(cheapest, all.get(cheapest).joinedWith(all.remove(cheapest + 1)));
        }
        return new Arrivals(all);
    }

    /** Returns by how much a batch can be kept too long if this span is merged with the next. */
    private static long errorMillis(List<Span> spans, int index) {
        Span joined = spans.get(index).joinedWith(spans.get(index + 1));
        return Math.min(joined.delayMillis, joined.millis - (index == 0 ? 0 : spans.get(index - 1).millis));
    }

    /** Merges the neighbours that arrived before a time or with a tolerable delay, and lowers the times that a wrong clock has left in the future. */
    public Arrivals tidied(long beforeMillis, long tolerableMillis, long nowMillis) {
        List<Span> all = new ArrayList<>();
        for (Span stored : spans) {
            Span span = new Span(stored.endOffset, Math.min(stored.millis, nowMillis), stored.delayMillis);
            Span joined = all.isEmpty() ? null : all.get(all.size() - 1).joinedWith(span);
            if (joined != null && (joined.millis < beforeMillis || joined.delayMillis <= tolerableMillis)) {
                all.set(all.size() - 1, joined);
            } else {
                all.add(span);
            }
        }
        return new Arrivals(all);
    }

    /** Returns what is known of the offsets below this one. */
    public Arrivals below(long offset) {
        if (offset >= endOffset()) {
            return this;
        }
        Arrivals kept = NONE;
        for (Span span : spans) {
            kept = kept.plus(new Span(Math.min(span.endOffset, offset), span.millis, span.delayMillis));
        }
        return kept;
    }

    /** Returns the three numbers of each span as int64. */
    public byte[] encode() {
        ByteBuffer out = ByteBuffer.allocate(spans.size() * SPAN_BYTES);
        spans.forEach(span -> out.putLong(span.endOffset).putLong(span.millis).putLong(span.delayMillis));
        return out.array();
    }

    /** Accepts any bytes, because another cluster may have sent them. */
    public static Arrivals decode(byte[] bytes) {
        Arrivals all = NONE;
        ByteBuffer in = ByteBuffer.wrap(bytes, 0, Math.min(bytes.length, BYTES_MAX));
        while (in.remaining() >= SPAN_BYTES) {
            all = all.plus(new Span(in.getLong(), plausible(in.getLong()), plausible(in.getLong())));
        }
        return all;
    }

    private static long plausible(long millis) {
        return millis < 0 || millis > ANY_DELAY ? ANY_DELAY : millis;
    }
}
