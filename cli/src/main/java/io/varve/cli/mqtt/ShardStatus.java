// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mqtt;

import io.varve.cli.Console;
import io.varve.cli.WatchOptions;
import io.varve.client.VarveClient;
import io.varve.proto.v1.DescribeMqttShardsRequest;
import io.varve.proto.v1.DescribeMqttShardsResponse;
import io.varve.proto.v1.MqttShardDescription;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "status",
        description = {
            "Show the sessions, retained messages and backlog of each shard.",
            "A shard is a partition of __mqtt_state, and its coordinator is that partition's leader. LAG"
                    + " is how far the shard is behind the routed topics."
        },
        footerHeading = "%nExamples:%n",
        footer = {"  varve mqtt status", "  varve mqtt status --watch"})
final class ShardStatus extends MqttSubcommand {
    @Mixin
    private WatchOptions watch = new WatchOptions();

    ShardStatus(Console console) {
        super(console);
    }

    @Override
    public Integer call() {
        try (VarveClient client = connection.client(console)) {
            return watch.run(
                    console,
                    () -> show(
                            ask(client, mqtt -> mqtt.describeShards(DescribeMqttShardsRequest.getDefaultInstance()))));
        }
    }

    private int show(DescribeMqttShardsResponse answer) {
        print(answer, () -> MqttReport.shards(answer.getShardsList()));
        return finishList(
                false,
                answer.getShardsList().stream()
                        .filter(MqttShardDescription::hasError)
                        .map(MqttShardDescription::getError)
                        .toList());
    }
}
