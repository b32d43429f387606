// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.queue;

import io.varve.cli.Units;
import io.varve.cli.config.ConfigChangeRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code create} and {@code alter} that stand for the usual configs. Confined to the thread of the command. */
final class QueueConfigOptions {
    static final String DEAD_LETTER_TOPIC = "errors.deadletterqueue.topic.name";

    @Option(
            names = "--lock",
            paramLabel = "TIME",
            converter = Units.Millis.class,
            description = "How long a worker may hold a record without renewing its lock"
                    + " (share.record.lock.duration.ms).")
    private @Nullable Long lock;

    @Option(
            names = "--max-deliveries",
            paramLabel = "N",
            description = "The number of failures after which a record is dead (share.delivery.count.limit).")
    private @Nullable Integer maxDeliveries;

    @Option(
            names = "--backoff",
            paramLabel = "TIME",
            converter = Units.Millis.class,
            description = "The delay after a record's first failure, which doubles with each further one"
                    + " (queue.backoff.ms).")
    private @Nullable Long backoff;

    @Option(
            names = "--max-backoff",
            paramLabel = "TIME",
            converter = Units.Millis.class,
            description = "The longest delay after a failure (queue.backoff.max.ms).")
    private @Nullable Long maxBackoff;

    @Option(
            names = "--order",
            paramLabel = "none|key",
            description = "With key, a record is delivered only when all earlier records of its key are done"
                    + " (queue.order).")
    private @Nullable String order;

    @Option(
            names = "--dead-letter-topic",
            paramLabel = "TOPIC",
            description = "The topic that receives dead records (" + DEAD_LETTER_TOPIC + ").")
    private @Nullable String deadLetterTopic;

    /**
     * Returns the configs of these options together with the others. The node validates names and values.
     *
     * @param assignments as {@code KEY=VALUE}
     */
    Map<String, String> with(List<String> assignments) {
        List<String> all = new ArrayList<>(assignments);
        add(all, "share.record.lock.duration.ms", lock);
        add(all, "share.delivery.count.limit", maxDeliveries);
        add(all, "queue.backoff.ms", backoff);
        add(all, "queue.backoff.max.ms", maxBackoff);
        add(all, "queue.order", order == null ? null : order.strip().toLowerCase(Locale.ROOT));
        add(all, DEAD_LETTER_TOPIC, deadLetterTopic);
        return ConfigChangeRequest.assignments(all, "queue.max.pending=200000");
    }

    private static void add(List<String> assignments, String name, @Nullable Object value) {
        if (value != null) {
            assignments.add(name + "=" + value);
        }
    }
}
