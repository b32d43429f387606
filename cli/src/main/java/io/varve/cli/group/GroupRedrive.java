// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.group;

import io.varve.cli.AdminCalls;
import io.varve.cli.ExitStatus;
import io.varve.cli.Progress;
import io.varve.cli.ReportCommand;
import io.varve.cli.Units;
import io.varve.cli.records.DeadLetterCopies;
import io.varve.client.Admin;
import io.varve.client.Codec;
import io.varve.client.ConfigEntry;
import io.varve.client.NewTopic;
import io.varve.client.Producer;
import io.varve.client.TopicDescription;
import io.varve.client.internal.messages.RedriveTopic;
import java.io.IOException;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "redrive",
        description = {
            "Deliver the dead letters of a consumer group again, to that group only.",
            "The command copies each of them once to the topic redrive.GROUP, which it creates. The group's Java listeners and transformers read"
                    + " that topic if they have a dead-letter topic and may read it. Without --execute, the command only counts the dead letters."
                    + " The next redrive continues where this one ends, also after --since. The exit code is 7 if it skipped dead letters"
                    + " that lack their record."
        },
        footer = {
            "  # Count the dead letters, then redrive them.",
            "  varve group redrive billing -t orders.dead",
            "  varve group redrive billing -t orders.dead --execute"
        })
final class GroupRedrive extends ReportCommand {
    @Mixin
    private DeadLetterOptions letters = new DeadLetterOptions();

    @Option(names = "--execute", description = "Redrive the dead letters (default: only count them).")
    private boolean execute;

    @Override
    protected int run() throws IOException {
        String target = RedriveTopic.of(letters.group);
        letters.declare(needs);
        AdminCalls calls = connect();
        TopicDescription topic = letters.topic(calls);
        DeadLetterCopies.Counts counts = copy(calls, topic, null, Progress.none());
        if (execute && counts.redriven() + counts.repeated() + counts.incomplete() > 0) {
            needs.topic("write", target);
            create(calls, target, topic);
            try (Producer<byte[], byte[]> producer = calls.client()
                            .producer()
                            .compression(Codec.GZIP)
                            .transactionalId(letters.redriveGroup())
                            .build();
                    Progress progress = Progress.of(console(), target, counts.redriven())) {
                producer.begin().abort(); // This fences another redrive before its offsets are read.
                counts = copy(calls, topic, producer, progress);
            }
        }
        println(
                output.json()
                        ? "{\"executed\":%b,\"topic\":\"%s\",\"redriven\":%d,\"repeated\":%d,\"incomplete\":%d}"
                                .formatted(execute, target, counts.redriven(), counts.repeated(), counts.incomplete())
                        : (execute ? "redrove " : "would redrive ") + Units.counted(counts.redriven(), "dead letter")
                                + " from " + topic.name() + " through " + target);
        if (counts.incomplete() > 0) {
            note("skipping " + Units.counted(counts.incomplete(), "dead letter") + " without the record, which "
                    + topic.name() + " refused; varve group dead --all shows where to read it");
        }
        if (!execute && counts.redriven() > 0) {
            note("nothing was done; add --execute to redrive the dead letters");
        }
        return (execute && counts.incomplete() > 0 ? ExitStatus.PARTIAL : ExitStatus.OK).code();
    }

    private DeadLetterCopies.Counts copy(
            AdminCalls calls, TopicDescription topic, @Nullable Producer<byte[], byte[]> producer, Progress progress)
            throws IOException {
        return DeadLetterCopies.run(
                calls, letters.request(calls, topic, false, Long.MAX_VALUE, false), producer, progress);
    }

    private static void create(AdminCalls calls, String name, TopicDescription like) {
        if (calls.admin(Admin::listTopics).stream()
                .noneMatch(topic -> topic.name().equals(name))) {
            Map<String, String> configs = like.configs().stream()
                    .filter(config -> config.name().equals("max.message.bytes"))
                    .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
            calls.admin(admin -> admin.createTopic(new NewTopic(name, 1, 0, configs)));
        }
    }
}
