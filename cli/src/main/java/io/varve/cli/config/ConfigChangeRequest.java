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

    /** Applies the changes, prints them, and returns the exit code. */
    public int make(AdminCalls calls, boolean json, Console console) {
        AlterTopicConfigsRequest.Builder request =
                AlterTopicConfigsRequest.newBuilder().setValidateOnly(dryRun);
        topics.stream()
                .distinct()
                .forEach(topic -> request.addChangesBuilder()
                        .setTopic(topic)
                        .putAllSet(set)
                        .addAllUnset(unset));
        AlterTopicConfigsResponse answer = calls.call(getAlterTopicConfigsMethod(), request.build());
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
