// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.history;

import io.varve.proto.v1.Latencies;
import io.varve.proto.v1.MqttTraffic;
import io.varve.proto.v1.NodeTraffic;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Converts a node's counters to samples. Latencies stay histograms until they are read, because quantiles cannot be added. */
final class TrafficMetrics {
    static final String PRODUCED = "produced";
    static final String CONSUMED = "consumed";

    private static final char BUCKET = '/';

    private TrafficMetrics() {}

    static Map<String, Number> between(NodeTraffic before, NodeTraffic now, double seconds) {
        Map<String, Number> sample = new HashMap<>();
        sample.put(PRODUCED, (now.getProducedBytes() - before.getProducedBytes()) / seconds);
        sample.put(CONSUMED, (now.getConsumedBytes() - before.getConsumedBytes()) / seconds);
        putBuckets(sample, "produce", before.getProduce(), now.getProduce());
        putBuckets(sample, "flush", before.getFlush(), now.getFlush());
        if (now.hasMqtt()) {
            MqttTraffic mqtt = now.getMqtt();
            sample.put("mqtt.connections", mqtt.getConnections());
            sample.put("mqtt.published", (mqtt.getPublished() - before.getMqtt().getPublished()) / seconds);
            sample.put("mqtt.delivered", (mqtt.getDelivered() - before.getMqtt().getDelivered()) / seconds);
            putBuckets(sample, "mqtt.publish", before.getMqtt().getPublish(), mqtt.getPublish());
        }
        return sample;
    }

    private static void putBuckets(Map<String, Number> sample, String name, Latencies before, Latencies now) {
        for (int i = 0; i < now.getCountsCount(); i++) {
            long earlier = i < before.getCountsCount() ? before.getCounts(i) : 0;
            sample.put(name + BUCKET + now.getBoundsMicros(i), now.getCounts(i) - earlier);
        }
    }

    /** Replaces the buckets of each histogram with its median and its 99th percentile. */
    static Map<String, float[]> withQuantiles(Map<String, float[]> metrics) {
        Map<String, float[]> result = new TreeMap<>();
        Map<String, NavigableMap<Long, float[]>> histograms = new HashMap<>();
        metrics.forEach((metric, values) -> {
            int split = metric.indexOf(BUCKET);
            if (split < 0) {
                result.put(metric, values);
            } else {
                histograms
                        .computeIfAbsent(metric.substring(0, split), name -> new TreeMap<>())
                        .put(Long.parseLong(metric.substring(split + 1)), values);
            }
        });
        histograms.forEach((name, buckets) -> {
            for (int percent : new int[] {50, 99}) {
                float[] millis = new float[SampleTable.SAMPLES];
                for (int i = 0; i < millis.length; i++) {
                    millis[i] = quantileMillis(buckets, i, percent / 100f);
                }
                result.put(name + ".p" + percent, millis);
            }
        });
        return result;
    }

    /** Interpolates within the bucket, as Prometheus does. */
    private static float quantileMillis(NavigableMap<Long, float[]> buckets, int sample, float share) {
        float rank = share * buckets.lastEntry().getValue()[sample];
        float lowerMillis = 0;
        float lowerCount = 0;
        for (var bucket : buckets.entrySet()) {
            float millis = bucket.getKey() / 1000f;
            float count = bucket.getValue()[sample];
            if (rank > 0 && count >= rank) {
                return lowerMillis + (millis - lowerMillis) * (rank - lowerCount) / (count - lowerCount);
            }
            lowerMillis = millis;
            lowerCount = count;
        }
        return SampleTable.UNKNOWN;
    }
}
