// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mqtt;

import static io.varve.proto.v1.MqttServiceGrpc.getDescribeMqttShardsMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.WatchOptions;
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
        footer = {"  varve mqtt status", "  varve mqtt status --watch"})
final class ShardStatus extends MqttSubcommand {
    @Mixin
    private WatchOptions watch = new WatchOptions();

    @Override
    protected int run() {
        AdminCalls calls = connect();
        return watch.run(console(), () -> show(calls.call(getDescribeMqttShardsMethod())));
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
