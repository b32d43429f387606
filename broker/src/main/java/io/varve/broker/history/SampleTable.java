// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.history;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;

/** The latest samples of a bounded number of series, by subject and metric. Samples are numbered from 0. <i>Not thread-safe.</i> */
final class SampleTable {
    static final float UNKNOWN = -1;
    static final int SAMPLES = 180;
    static final int SERIES_MAX = 2_000;

    /** A reader's window may end one sample before the newest. */
    private static final int RING = SAMPLES + 1;

    private final Map<String, Map<String, Ring>> subjects = new HashMap<>();
    private final float absent;
    private int series;
    private long newest = -1;
    private long droppedAt = -RING;

    private static final class Ring {
        final float[] values = new float[RING];
        long writtenAt;
    }

    /** @param absent the value of a sample that was not put */
    SampleTable(float absent) {
        this.absent = absent;
    }

    /** Begins the next sample, and frees the series that have no value left. */
    void advance() {
        newest++;
        series = 0;
        for (Map<String, Ring> metrics : subjects.values()) {
            metrics.values().removeIf(ring -> newest - ring.writtenAt >= RING);
            metrics.values().forEach(ring -> ring.values[index(newest)] = absent);
            series += metrics.size();
        }
        subjects.values().removeIf(Map::isEmpty);
    }

    /** Sets a subject's newest sample. If one metric has no room, all are dropped, because a partial sum would mislead. */
    void put(String subject, Map<String, ? extends Number> values) {
        Map<String, Ring> known = subjects.getOrDefault(subject, Map.of());
        int added = (int) values.keySet().stream()
                .filter(metric -> !known.containsKey(metric))
                .count();
        if (series + added > SERIES_MAX) {
            noteDropped();
            return;
        }
        series += added;
        values.forEach((metric, value) -> {
            Ring ring = subjects.computeIfAbsent(subject, name -> new HashMap<>())
                    .computeIfAbsent(metric, name -> newRing());
            ring.values[index(newest)] = value.floatValue();
            ring.writtenAt = newest;
        });
    }

    void noteDropped() {
        droppedAt = newest;
    }

    boolean hasDropped() {
        return newest - droppedAt < SAMPLES;
    }

    /**
     * Returns a subject's samples by metric, oldest first.
     *
     * @param ahead by how many samples the window ends after the newest one; may be negative
     * @param expected metrics to return even if they were never put
     */
    Map<String, float[]> read(String subject, long ahead, String... expected) {
        Map<String, float[]> found = new HashMap<>();
        subjects.getOrDefault(subject, Map.of()).forEach((metric, ring) -> found.put(metric, window(ring, ahead)));
        if (!hasDropped()) {
            for (String metric : expected) {
                found.computeIfAbsent(metric, name -> window(newRing(), ahead));
            }
        }
        return found;
    }

    private float[] window(Ring ring, long ahead) {
        float[] window = new float[SAMPLES];
        for (int i = 0; i < SAMPLES; i++) {
            long wanted = newest + ahead - (SAMPLES - 1 - i);
            // A sample that is only late repeats the previous one, so that the sum of all nodes does not dip.
            long number = wanted == newest + 1 ? newest : wanted;
            boolean isKept = number >= 0 && number <= newest && number > newest - RING;
            window[i] = isKept ? ring.values[index(number)] : UNKNOWN;
        }
        return window;
    }

    private Ring newRing() {
        Ring ring = new Ring();
        Arrays.fill(ring.values, hasDropped() ? UNKNOWN : absent);
        return ring;
    }

    private static int index(long number) {
        return Math.floorMod(number, RING);
    }
}
