// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.group;

import io.varve.cli.AdminCalls;
import io.varve.cli.CommandFailure;
import io.varve.cli.RequiredPermissions;
import io.varve.cli.queue.SinceOption;
import io.varve.cli.records.DeadLetterListing;
import io.varve.cli.records.Position;
import io.varve.cli.records.TopicLookup;
import io.varve.client.TopicDescription;
import io.varve.client.TopicPartition;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Selects the dead letters that a consumer group's listeners have written. Confined to one thread. */
final class DeadLetterOptions {
    @Parameters(paramLabel = "GROUP", description = "The group id.")
    String group = "";

    @Option(
            names = {"-t", "--topic"},
            paramLabel = "TOPIC",
            description = "The dead-letter topic of the group's listeners (default: the one of its earlier redrives).")
    private @Nullable String topic;

    @Option(
            names = "--since",
            paramLabel = "TIME",
            converter = SinceOption.class,
            description = "Take only records that died after this time, such as 1h or 2026-01-31T12:00:00Z.")
    private @Nullable Instant since;

    /** Returns the group whose offsets say how far redrives have read. It is also their transactional id. */
    String redriveGroup() {
        return group + ".redrive";
    }

    void declare(RequiredPermissions needs) {
        needs.group("read", redriveGroup());
        if (topic != null) {
            needs.topic("read", topic);
        }
    }

    TopicDescription topic(AdminCalls calls) {
        if (topic != null) {
            return TopicLookup.describe(calls.client(), topic);
        }
        List<String> known = calls
                .admin(admin -> admin.groups().listOffsets(redriveGroup()).exceptionally(_ -> Map.of()))
                .keySet()
                .stream()
                .map(TopicPartition::topic)
                .distinct()
                .toList();
        if (known.size() != 1) {
            throw CommandFailure.usage(
                    "only the listeners of group " + group + " know their dead-letter topic",
                    "add -t TOPIC with the topic of their Retry.thenDeadLetter or deadLetterTopic");
        }
        return TopicLookup.describe(calls.client(), known.get(0));
    }

    /** @param all whether to include the letters that redrives have passed */
    DeadLetterListing.Request request(
            AdminCalls calls, TopicDescription letters, boolean all, long limit, boolean json) {
        Map<TopicPartition, Long> passed = new HashMap<>();
        if (!all) {
            List<TopicPartition> partitions = IntStream.range(
                            0, letters.partitions().size())
                    .mapToObj(number -> TopicPartition.of(letters.name(), number))
                    .toList();
            // Unlike the admin client, a consumer waits for the offsets of a redrive that has just committed.
            try (var consumer = calls.client().consumer().group(redriveGroup()).build()) {
                calls.await(() -> consumer.committed(partitions))
                        .forEach((partition, next) -> passed.put(partition, next.offset()));
            }
        }
        return new DeadLetterListing.Request(
                group,
                letters.name(),
                since == null ? new Position.Beginning() : new Position.Time(since),
                passed,
                limit,
                json);
    }
}
