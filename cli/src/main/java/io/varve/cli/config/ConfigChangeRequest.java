// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.config;

import static io.varve.proto.v1.ConfigServiceGrpc.getAlterTopicConfigsMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.CommandFailure;
import io.varve.cli.Console;
import io.varve.cli.ItemFailures;
import io.varve.cli.Table;
import io.varve.proto.v1.AlterTopicConfigsRequest;
import io.varve.proto.v1.AlterTopicConfigsResponse;
import io.varve.proto.v1.ChangedConfig;
import io.varve.proto.v1.ConfigSource;
import io.varve.proto.v1.TopicConfigResult;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A request to change topic configs. Immutable.
 *
 * @param set the new values by config name
 * @param unset the configs to reset to their defaults
 * @param dryRun whether only to validate the change
 */
public record ConfigChangeRequest(List<String> topics, Map<String, String> set, List<String> unset, boolean dryRun) {
    /** @param assignments as {@code KEY=VALUE} */
    public static ConfigChangeRequest of(
            List<String> topics, List<String> assignments, List<String> unset, boolean dryRun) {
        return new ConfigChangeRequest(topics, assignments(assignments, "retention.ms=86400000"), unset, dryRun);
    }

    /** Reads names and values that are written as {@code KEY=VALUE}, like the example. */
    public static Map<String, String> assignments(List<String> assignments, String example) {
        Map<String, String> set = new LinkedHashMap<>();
        for (String assignment : assignments) {
            int equals = assignment.indexOf('=');
            if (equals < 1) {
                throw CommandFailure.usage("'" + assignment + "' is not KEY=VALUE", "for example, write " + example);
            }
            String name = assignment.substring(0, equals).strip();
            if (set.putIfAbsent(name, assignment.substring(equals + 1).strip()) != null) {
                throw CommandFailure.usage(name + " is set twice", "set each config only once");
            }
        }
        return set;
    }

    /** Says on standard error what the change deletes, and returns whether that can be any record. */
    public boolean reportDeletions(AdminCalls calls) {
        if (Stream.concat(set.keySet().stream(), unset.stream()).noneMatch(DeletionEstimate.CONFIGS::contains)) {
            return false;
        }
        return reportDeletions(calls, send(calls, true).getResultsList());
    }

    /** @param changes may omit the values before the change */
    public static boolean reportDeletions(AdminCalls calls, List<TopicConfigResult> changes) {
        boolean deletes = false;
        for (TopicConfigResult result : changes) {
            DeletionEstimate estimate = result.hasError() || result.getConfigsCount() == 0
                    ? null
                    : DeletionEstimate.of(calls, result, System.currentTimeMillis())
                            .orElse(null);
            if (estimate != null) {
                calls.console().err().println((estimate.deletes() ? "warning: " : "note: ") + estimate.sentence());
                deletes |= estimate.deletes();
            }
        }
        return deletes;
    }

    private AlterTopicConfigsResponse send(AdminCalls calls, boolean validateOnly) {
        AlterTopicConfigsRequest.Builder request =
                AlterTopicConfigsRequest.newBuilder().setValidateOnly(validateOnly);
        topics.stream()
                .distinct()
                .forEach(topic -> request.addChangesBuilder()
                        .setTopic(topic)
                        .putAllSet(set)
                        .addAllUnset(unset));
        return calls.call(getAlterTopicConfigsMethod(), request.build());
    }

    /** Applies the changes, prints them, and returns the exit code. */
    public int make(AdminCalls calls, boolean json, Console console) {
        AlterTopicConfigsResponse answer = send(calls, dryRun);
        ItemFailures failures = new ItemFailures();
        Table table = new Table("TOPIC", "CONFIG", "BEFORE", dryRun ? "WOULD BE" : "NOW", "TAKES EFFECT");
        for (TopicConfigResult result : answer.getResultsList()) {
            if (failures.note(result.hasError(), result.getError())) {
                result.getConfigsList().forEach(config -> row(table, result.getTopic(), config));
            }
        }
        return failures.finish(answer, table.render(), json, console);
    }

    private static void row(Table table, String topic, ChangedConfig config) {
        boolean isDefault = config.getSource() == ConfigSource.CONFIG_SOURCE_DEFAULT;
        boolean same = config.getBefore().equals(config.getAfter());
        table.row(
                topic,
                config.getName(),
                config.getBefore(),
                config.getAfter() + (isDefault ? " (default)" : ""),
                same ? "it was so before" : config.getTakesEffect());
    }
}
