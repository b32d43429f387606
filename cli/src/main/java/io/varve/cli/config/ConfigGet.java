// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.config;

import static io.varve.proto.v1.ConfigServiceGrpc.getDescribeClusterConfigsMethod;

import com.google.protobuf.MessageOrBuilder;
import io.varve.cli.AdminCalls;
import io.varve.cli.ProtoJson;
import io.varve.cli.ReportCommand;
import io.varve.cli.Table;
import io.varve.proto.v1.ConfigSource;
import io.varve.proto.v1.ConfigValue;
import io.varve.proto.v1.DescribeClusterConfigsResponse;
import io.varve.proto.v1.DescribeNodeConfigsResponse;
import io.varve.proto.v1.DescribeTopicConfigsResponse;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "get",
        aliases = "describe",
        description = {
            "Show the effective configs of a topic or of the cluster, or the settings of a node.",
            "Each value is shown with its source, its default, and whether it can be changed without a restart."
        },
        footer = {
            "  varve config get topic orders",
            "  varve config get cluster",
            "  varve config get broker 1 session.timeout.ms"
        })
final class ConfigGet extends ReportCommand {
    @Parameters(
            index = "0",
            paramLabel = "topic|broker|cluster",
            converter = Kind.Converter.class,
            description = "Whether to show a topic, a node or the cluster.")
    private Kind kind = Kind.TOPIC;

    @Parameters(
            index = "1..*",
            paramLabel = "[NAME] KEY",
            description = "The topic name or node id, which the cluster does not need, and the configs or settings to"
                    + " show (default: all).")
    private List<String> arguments = List.of();

    @Override
    protected int run() {
        Target target = Target.of("get", kind, arguments);
        if (kind == Kind.CLUSTER) {
            return showCluster(target.rest());
        }
        AdminCalls calls = connect();
        Map<String, ConfigValue> found = calls.await(() -> ConfigLookup.of(calls.messages(), kind, target.name()));
        ConfigLookup.requireKnown(target.rest(), found.keySet(), kind == Kind.TOPIC ? "topic config" : "setting");
        List<ConfigValue> shown = chosen(found.values(), target.rest());
        print(answer(target.name(), shown), () -> table(shown));
        return 0;
    }

    private int showCluster(List<String> keys) {
        DescribeClusterConfigsResponse all = connect().call(getDescribeClusterConfigsMethod());
        ConfigLookup.requireKnown(
                keys, all.getConfigsList().stream().map(ConfigValue::getName).toList(), "cluster config");
        List<ConfigValue> configs = chosen(all.getConfigsList(), keys);
        List<ConfigValue> overrides = chosen(all.getOverridesList(), keys);
        if (output.json()) {
            println(ProtoJson.of(DescribeClusterConfigsResponse.newBuilder()
                    .addAllConfigs(configs)
                    .addAllOverrides(overrides)));
            return 0;
        }
        console()
                .print(table(Stream.concat(configs.stream(), overrides.stream())
                        .sorted(Comparator.comparing(ConfigValue::getName))
                        .toList()));
        if (configs.stream().anyMatch(value -> value.getSource() == ConfigSource.CONFIG_SOURCE_DEFAULT)) {
            println(
                    "\nA node's own setting ranks above a default; varve config get broker ID shows what applies there.");
        }
        return 0;
    }

    private static List<ConfigValue> chosen(Collection<ConfigValue> values, List<String> keys) {
        return values.stream()
                .filter(value -> keys.isEmpty() || keys.contains(value.getName()))
                .toList();
    }

    private String table(List<ConfigValue> shown) {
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
        return table.render();
    }

    private MessageOrBuilder answer(String name, List<ConfigValue> shown) {
        if (kind == Kind.BROKER) {
            return DescribeNodeConfigsResponse.newBuilder()
                    .setNodeId(Kind.nodeId(name))
                    .addAllConfigs(shown);
        }
        var answer = DescribeTopicConfigsResponse.newBuilder();
        answer.addTopicsBuilder().setTopic(name).addAllConfigs(shown);
        return answer;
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
