// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.tiering;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** The acknowledged records of one partition, against which a reader's records are checked. Thread-safe. */
final class Written {
    enum Outcome {
        COMMITTED,
        ABORTED,
        UNKNOWN
    }

    /** @param number identifies the value; -1 for a tombstone, and -2 for a value that {@link #value} cannot return */
    record Content(@Nullable String key, long number, long timestampMs) {
        static Content of(@Nullable String key, @Nullable String value, long timestampMs) {
            if (value == null) {
                return new Content(key, -1, timestampMs);
            }
            long number = Long.parseLong(value.substring(0, DIGITS));
            return new Content(key, value.equals(value(number)) ? number : -2, timestampMs);
        }
    }

    record Seen(long offset, Content content) {}

    /** The records of a transaction share its outcome. */
    private record Entry(Content content, long acknowledgedMs, AtomicReference<Outcome> outcome) {}

    private static final int DIGITS = 15;

    private final String name;
    private final TreeMap<Long, Entry> entries = new TreeMap<>();

    Written(String name) {
        this.name = name;
    }

    /** Returns 1 KiB that begins with the number. */
    static String value(long number) {
        String digits = Long.toString(number);
        return ("0".repeat(DIGITS - digits.length()) + digits + ".").repeat(1024 / (DIGITS + 1));
    }

    synchronized void add(long offset, Content content, AtomicReference<Outcome> outcome) {
        Entry earlier = entries.put(offset, new Entry(content, System.currentTimeMillis(), outcome));
        require(earlier == null, offset, "was acknowledged for two records");
    }

    synchronized List<Seen> all() {
        List<Seen> all = new ArrayList<>();
        entries.forEach((offset, entry) -> all.add(new Seen(offset, entry.content())));
        return all;
    }

    /**
     * Checks what a consumer has read from offset 0 to the end.
     *
     * @param untilMs records that were acknowledged at this time or later may be missing
     * @throws IllegalStateException with the first record that is wrong, repeated or missing
     */
    synchronized void check(List<Seen> read, boolean committedOnly, boolean isCompacted, long untilMs) {
        Set<Long> offsets = new HashSet<>();
        Set<Long> numbers = new HashSet<>();
        Map<String, Long> lastOffsets = new HashMap<>();
        long previous = -1;
        for (Seen seen : read) {
            long offset = seen.offset();
            long number = seen.content().number();
            require(offset > previous, offset, "was read after offset " + previous);
            require(number != -2, offset, "has a damaged value");
            require(number == -1 || numbers.add(number), offset, "repeats the record " + number);
            Entry entry = entries.get(offset); // A record that was in flight at the end has none.
            if (entry != null) {
                require(entry.content().equals(seen.content()), offset, "has " + seen + " instead of " + entry);
                require(!committedOnly || entry.outcome().get() != Outcome.ABORTED, offset, "was aborted, but read");
            }
            offsets.add(offset);
            lastOffsets.put(String.valueOf(seen.content().key()), offset);
            previous = offset;
        }
        entries.forEach((offset, entry) -> {
            boolean isVisible = entry.outcome().get() == Outcome.COMMITTED || !(committedOnly || isCompacted);
            boolean isReplaced = isCompacted
                    && lastOffsets.getOrDefault(Objects.toString(entry.content().key()), -1L) > offset;
            boolean isDue = entry.acknowledgedMs() < untilMs && isVisible && !isReplaced;
            require(!isDue || offsets.contains(offset), offset, "was acknowledged, but not read: " + entry);
        });
    }

    private void require(boolean condition, long offset, String problem) {
        if (!condition) {
            throw new IllegalStateException("offset " + offset + " of " + name + " " + problem);
        }
    }
}
