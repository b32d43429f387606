// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.link;

import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.KafkaConfigs;
import io.varve.metadata.topic.MirrorConfigs;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.metadata.topic.TopicConfigKey;
import io.varve.mirror.api.Findings;
import io.varve.mirror.api.SourceConfigs;
import io.varve.proto.v1.MirrorFinding;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What a link makes of the configs of one source topic (X15). <i>Immutable.</i>
 *
 * @param values the configs to set. Those that equal Varve's defaults are left out.
 * @param refused a sentence for each config that Varve does not take as it is, by name
 */
public record CopiedConfigs(SortedMap<String, String> values, SortedMap<String, String> refused) {
    /** Kafka before 3.6 has only this config for both directions, and Kafka 4 has dropped it. */
    private static final String TIMESTAMP_DIFFERENCE = "message.timestamp.difference.max.ms";

    /** Redpanda reports -1 for these times if they are unlimited. */
    private static final List<String> UNLIMITED = List.of(
            TopicConfigCatalog.DELETE_RETENTION_MS,
            TopicConfigCatalog.MAX_COMPACTION_LAG_MS,
            TopicConfigCatalog.SEGMENT_MS);

    private static final List<String> RETENTION = List.of(
            TopicConfigCatalog.CLEANUP_POLICY,
            TopicConfigCatalog.RETENTION_MS,
            TopicConfigCatalog.RETENTION_BYTES,
            TopicConfigCatalog.DELETE_RETENTION_MS,
            TopicConfigCatalog.MIN_COMPACTION_LAG_MS,
            TopicConfigCatalog.MAX_COMPACTION_LAG_MS);

    /** @param overrides the link's own configs, for which the source's are neither copied nor refused */
    public static CopiedConfigs of(
            SourceConfigs source, Map<String, String> overrides, int featureLevel, int maxBatchBytes) {
        SortedMap<String, String> all = new TreeMap<>(source.values());
        String difference = all.remove(TIMESTAMP_DIFFERENCE);
        if (difference != null) {
            all.putIfAbsent(TopicConfigCatalog.MESSAGE_TIMESTAMP_BEFORE_MAX_MS, difference);
            all.putIfAbsent(TopicConfigCatalog.MESSAGE_TIMESTAMP_AFTER_MAX_MS, difference);
        }
        UNLIMITED.forEach(name -> all.replace(name, "-1", Long.toString(Long.MAX_VALUE)));
        all.keySet().removeIf(name -> !MirrorConfigs.isCopied(name) || overrides.containsKey(name));
        var copied = new CopiedConfigs(new TreeMap<>(), new TreeMap<>());
        all.forEach((name, text) -> {
            TopicConfigKey key = TopicConfigCatalog.acceptedAt(featureLevel).get(name);
            // Every source has defaults for configs that Varve lacks or ignores, which no one has chosen.
            if ((key == null || KafkaConfigs.all().containsKey(name))
                    && !source.overridden().contains(name)) {
                return;
            }
            if (key == null) {
                copied.refused.put(name, "Varve has no topic config " + name);
            } else {
                copied.add(key, TopicConfigCatalog.plain(name, text), maxBatchBytes);
            }
        });
        return copied;
    }

    /** Returns the cap for a topic's {@code max.message.bytes}. It keeps what the topic allows already, because such batches may be stored. */
    public static int batchCap(@Nullable TopicImage existing, int maxBatchBytes) {
        String allowed = existing == null ? null : existing.configs().get(TopicConfigCatalog.MAX_MESSAGE_BYTES);
        return allowed == null ? maxBatchBytes : Math.max(maxBatchBytes, Integer.parseInt(allowed));
    }

    private void add(TopicConfigKey key, String value, int maxBatchBytes) {
        String name = key.name();
        if (name.equals(TopicConfigCatalog.MAX_MESSAGE_BYTES)
                && value.matches("[0-9]{1,18}")
                && Long.parseLong(value) > maxBatchBytes) {
            values.put(name, Integer.toString(maxBatchBytes));
            refused.put(
                    name, name + " = " + value + " is lowered to " + maxBatchBytes + ", the nodes' max.batch.bytes");
            return;
        }
        Optional<String> problem = key.problem(value);
        if (problem.isPresent()) {
            refused.put(name, problem.get());
        } else if (!value.equals(key.defaultValue())) {
            values.put(name, value);
        }
    }

    /** Returns a finding for each refused config. */
    public List<MirrorFinding> findings(String topic) {
        return refused.entrySet().stream()
                .map(one -> "topic " + topic + " does not get the source's " + one.getKey() + ": " + one.getValue())
                .map(message -> Findings.of("CONFIG_REFUSED", "topic=" + topic, message, ""))
                .toList();
    }

    /** Returns the sentence of a refused config that decides which records are kept (X20). */
    public Optional<String> refusedRetention() {
        return RETENTION.stream().map(refused::get).filter(Objects::nonNull).findFirst();
    }
}
