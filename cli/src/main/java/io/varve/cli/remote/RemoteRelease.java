// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.remote;

import static io.varve.proto.v1.ConfigServiceGrpc.getDescribeTopicConfigsMethod;
import static io.varve.proto.v1.TopicServiceGrpc.getListTopicsMethod;

import com.google.common.collect.Lists;
import io.varve.cli.AdminCalls;
import io.varve.cli.Confirmation;
import io.varve.cli.ExitStatus;
import io.varve.cli.ReportCommand;
import io.varve.cli.Table;
import io.varve.cli.Units;
import io.varve.cli.config.ConfigChangeRequest;
import io.varve.client.internal.messages.Requests;
import io.varve.proto.v1.AlterTopicConfigsResponse;
import io.varve.proto.v1.ConfigValue;
import io.varve.proto.v1.TopicConfigs;
import io.varve.proto.v1.TopicListing;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "release",
        description = {
            "Let all topics expire records again after a restore or a quorum recovery.",
            "The command unsets remote.retention.hold, which deletes the records beyond each topic's retention."
        },
        footer = {"  varve remote release"})
final class RemoteRelease extends ReportCommand {
    private static final String HOLD = "remote.retention.hold";
    private static final int TOPICS_PER_CALL = 100;

    @Mixin
    private Confirmation confirmation = new Confirmation();

    @Override
    protected int run() throws IOException {
        AdminCalls calls = connect();
        List<String> names = calls.call(getListTopicsMethod()).getTopicsList().stream()
                .map(TopicListing::getName)
                .toList();
        calls.noteFiltered("topic");
        List<String> held = new ArrayList<>();
        boolean isPartial = false;
        Table table = new Table("TOPIC", "CLEANUP.POLICY", "RETENTION.MS", "RETENTION.BYTES");
        for (List<String> part : Lists.partition(names, TOPICS_PER_CALL)) {
            var request = Requests.describeTopicConfigs(part);
            for (TopicConfigs topic :
                    calls.call(getDescribeTopicConfigsMethod(), request).getTopicsList()) {
                if (topic.hasError()) {
                    isPartial = true;
                    console()
                            .note("topic " + topic.getTopic() + " is skipped: "
                                    + topic.getError().getMessage());
                }
                Map<String, String> configs = topic.getConfigsList().stream()
                        .collect(Collectors.toMap(ConfigValue::getName, ConfigValue::getValue));
                if ("true".equals(configs.get(HOLD))) {
                    held.add(topic.getTopic());
                    table.row(
                            topic.getTopic(),
                            configs.getOrDefault("cleanup.policy", "-"),
                            configs.getOrDefault("retention.ms", "-"),
                            configs.getOrDefault("retention.bytes", "-"));
                }
            }
        }
        int readStatus = (isPartial ? ExitStatus.PARTIAL : ExitStatus.OK).code();
        if (held.isEmpty()) {
            print(AlterTopicConfigsResponse.getDefaultInstance(), () -> "found no retention hold\n");
            return readStatus;
        }
        if (!output.json()) {
            console().print(table.render());
        }
        var release = new ConfigChangeRequest(held, Map.of(), List.of(HOLD), false);
        release.reportDeletions(calls);
        String plan = "This deletes the records beyond the retention of " + Units.counted(held.size(), "topic") + ".";
        if (!confirmation.given(console(), plan)) {
            return declined();
        }
        int code = release.make(calls, output.json(), console());
        return code == ExitStatus.OK.code() ? readStatus : code;
    }
}
