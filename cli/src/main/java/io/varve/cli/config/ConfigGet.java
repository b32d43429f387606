// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.config;

import io.varve.cli.AdminCalls;
import io.varve.cli.ProtoJson;
import io.varve.cli.ReportCommand;
import io.varve.cli.Table;
import io.varve.proto.v1.ConfigValue;
import io.varve.proto.v1.DescribeNodeConfigsResponse;
import io.varve.proto.v1.DescribeTopicConfigsResponse;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "get",
        aliases = "describe",
        description = {
            "Show the effective configs of a topic or the settings of a node.",
            "Each value is shown with its source, its default, and whether it can be changed without" + " a restart."
        },
        footer = {"  varve config get topic orders", "  varve config get broker 1 session.timeout.ms"})
final class ConfigGet extends ReportCommand {
    @Parameters(
            index = "0",
            paramLabel = "topic|broker",
            converter = Kind.Converter.class,
            description = "Whether NAME is a topic or a node.")
    private Kind kind = Kind.TOPIC;

    @Parameters(index = "1", paramLabel = "NAME", description = "The topic name or node id.")
    private String name = "";

    @Parameters(index = "2..*", paramLabel = "KEY", description = "The configs or settings to show (default: all).")
    private List<String> keys = List.of();

    @Override
    protected int run() {
        kind.check(name);
        AdminCalls calls = connect();
        Map<String, ConfigValue> found =
                calls.await(() -> ConfigLookup.of(calls.messages().configMessages(), kind, name));
        ConfigLookup.requireKnown(keys, found.keySet(), kind == Kind.TOPIC ? "topic config" : "setting");
        List<ConfigValue> shown = found.values().stream()
                .filter(value -> keys.isEmpty() || keys.contains(value.getName()))
                .toList();
        if (output.json()) {
            println(json(shown));
            return 0;
        }
        Table table = new Table("CONFIG", "VALUE", "UNIT", "SOURCE", "DEFAULT", "CHANGE");
        for (ConfigValue value : shown) {
            table.row(
                    value.getName(),
                    Table.orDash(value.getValue()),
                    Table.orDash(value.getUnit()),
                    source(value),
                    Table.orDash(value.getDefaultValue()),
                    change(value));
        }
        console().print(table.render());
        return 0;
    }

    private String json(List<ConfigValue> shown) {
        if (kind == Kind.BROKER) {
            return ProtoJson.of(DescribeNodeConfigsResponse.newBuilder()
                    .setNodeId(Kind.nodeId(name))
                    .addAllConfigs(shown));
        }
        var answer = DescribeTopicConfigsResponse.newBuilder();
        answer.addTopicsBuilder().setTopic(name).addAllConfigs(shown);
        return ProtoJson.of(answer);
    }

    private static String source(ConfigValue value) {
        return switch (value.getSource()) {
            case CONFIG_SOURCE_DEFAULT -> "default";
            case CONFIG_SOURCE_TOPIC -> "topic";
            default -> Table.orDash(value.getOrigin());
        };
    }

    private String change(ConfigValue value) {
        return !value.getFixed() ? "live" : kind == Kind.BROKER ? "restart" : "never";
    }
}
