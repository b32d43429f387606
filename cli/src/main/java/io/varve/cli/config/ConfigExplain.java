// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.config;

import static io.varve.proto.v1.ConfigServiceGrpc.getListConfigKeysMethod;

import io.varve.cli.ProtoJson;
import io.varve.cli.ReportCommand;
import io.varve.cli.Table;
import io.varve.proto.v1.ConfigKey;
import io.varve.proto.v1.ListConfigKeysResponse;
import java.util.List;
import java.util.TreeSet;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "explain",
        description = {
            "Explain topic configs, cluster configs and node settings.",
            "For each key, the command shows its meaning, its default, its valid values and when a"
                    + " change takes effect."
        },
        footer = {"  varve config explain", "  varve config explain retention.ms min.insync.replicas"})
final class ConfigExplain extends ReportCommand {
    @Parameters(
            arity = "0..*",
            paramLabel = "KEY",
            description = "The names of configs or node settings (default: list all of them in a table).")
    private List<String> keys = List.of();

    @Override
    protected int run() {
        ListConfigKeysResponse all = connect().call(getListConfigKeysMethod());
        TreeSet<String> known = new TreeSet<>();
        all.getTopicKeysList().forEach(key -> known.add(key.getName()));
        all.getClusterKeysList().forEach(key -> known.add(key.getName()));
        all.getNodeKeysList().forEach(key -> known.add(key.getName()));
        ConfigLookup.requireKnown(keys, known, "config or setting");
        ListConfigKeysResponse chosen = ListConfigKeysResponse.newBuilder()
                .addAllTopicKeys(chosen(all.getTopicKeysList()))
                .addAllClusterKeys(chosen(all.getClusterKeysList()))
                .addAllNodeKeys(chosen(all.getNodeKeysList()))
                .build();
        if (output.json()) {
            println(ProtoJson.of(chosen));
        } else if (keys.isEmpty()) {
            console().print(table(chosen));
        } else {
            StringBuilder text = new StringBuilder();
            chosen.getTopicKeysList()
                    .forEach(key ->
                            explain(text, key, "topic", "varve topic alter TOPIC --set " + key.getName() + "=…"));
            chosen.getClusterKeysList()
                    .forEach(key -> explain(text, key, "cluster", "varve config set cluster " + key.getName() + "=…"));
            chosen.getNodeKeysList().forEach(key -> explain(text, key, "node", "in the node's configuration file"));
            console().print(text.toString());
        }
        return 0;
    }

    private List<ConfigKey> chosen(List<ConfigKey> all) {
        return all.stream()
                .filter(key -> keys.isEmpty() || keys.contains(key.getName()))
                .toList();
    }

    private static String table(ListConfigKeysResponse keys) {
        Table table = new Table("OF", "CONFIG", "DEFAULT", "UNIT", "ALLOWED");
        keys.getTopicKeysList().forEach(key -> row(table, "topic", key));
        keys.getClusterKeysList().forEach(key -> row(table, "cluster", key));
        keys.getNodeKeysList().forEach(key -> row(table, "node", key));
        return table.render();
    }

    private static void row(Table table, String of, ConfigKey key) {
        table.row(
                of, key.getName(), Table.orDash(key.getDefaultValue()), Table.orDash(key.getUnit()), key.getAllowed());
    }

    private static void explain(StringBuilder text, ConfigKey key, String of, String how) {
        String unit = key.getUnit().isEmpty() ? "" : " " + key.getUnit();
        text.append(text.isEmpty() ? "" : "\n")
                .append("%s   (%s)%n  %s%n".formatted(key.getName(), of, key.getMeaning()));
        text.append("  DEFAULT       %s%n"
                .formatted(key.getDefaultValue().isEmpty() ? "depends" : key.getDefaultValue() + unit));
        text.append("  ALLOWED       %s%s%n".formatted(key.getAllowed(), unit));
        text.append("  CHANGE        %s%n".formatted(key.getTakesEffect().startsWith("never") ? "-" : how));
        text.append("  TAKES EFFECT  %s%n".formatted(key.getTakesEffect()));
    }
}
