// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.config;

import static io.varve.proto.v1.ConfigServiceGrpc.getAlterClusterConfigsMethod;

import io.varve.cli.ReportCommand;
import io.varve.cli.Table;
import io.varve.proto.v1.AlterClusterConfigsRequest;
import io.varve.proto.v1.AlterClusterConfigsResponse;
import io.varve.proto.v1.ChangedConfig;
import io.varve.proto.v1.ConfigSource;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** A command that changes the configs of one topic, of one node or of the cluster. */
abstract class ConfigChangeCommand extends ReportCommand {
    private static final String BACKUP = "backup.enable";

    @Parameters(
            index = "0",
            paramLabel = "topic|broker|cluster",
            converter = Kind.Converter.class,
            description = "What to change. With broker, the log level and the throttles are overridden for one node.")
    private Kind kind = Kind.TOPIC;

    @Option(
            names = "--dry-run",
            description = "Validate the change without applying it, and count the records that it would delete.")
    private boolean dryRun;

    @Mixin
    private DeletionQuestion question = new DeletionQuestion();

    /** @param label what the command needs after the name */
    Target target(String command, List<String> arguments, String label) {
        Target target = Target.of(command, kind, arguments);
        if (target.rest().isEmpty()) {
            throw Target.missing(command, label);
        }
        return target;
    }

    /** Makes the change, prints it, and returns the exit code. */
    int change(Target target, Map<String, String> set, List<String> unset) throws IOException {
        if (kind == Kind.TOPIC) {
            var change = new ConfigChangeRequest(List.of(target.name()), set, unset, dryRun);
            return question.permits(change, connect(), output.json())
                    ? change.make(connect(), output.json(), console())
                    : declined();
        }
        RetentionUnit.require(set);
        if (set.containsKey(BACKUP) || unset.contains(BACKUP)) {
            needs.superUser();
        }
        var request = AlterClusterConfigsRequest.newBuilder()
                .setNodeId(kind == Kind.BROKER ? Kind.nodeId(target.name()) : 0)
                .putAllSet(set)
                .addAllUnset(unset)
                .setValidateOnly(dryRun)
                .build();
        AlterClusterConfigsResponse answer = connect().call(getAlterClusterConfigsMethod(), request);
        Table table = new Table("CONFIG", "BEFORE", dryRun ? "WOULD BE" : "NOW", "TAKES EFFECT");
        for (ChangedConfig config : answer.getConfigsList()) {
            boolean isInherited = kind == Kind.BROKER && config.getSource() == ConfigSource.CONFIG_SOURCE_CLUSTER;
            table.row(
                    config.getName(),
                    orNotSet(config.getBefore()),
                    orNotSet(config.getAfter()) + (isInherited ? " (cluster)" : ""),
                    config.getBefore().equals(config.getAfter()) ? "it was so before" : config.getTakesEffect());
        }
        print(answer, table::render);
        return 0;
    }

    private static String orNotSet(String value) {
        return value.isEmpty() ? "not set" : value;
    }
}
