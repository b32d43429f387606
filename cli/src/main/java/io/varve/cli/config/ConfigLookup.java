// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.config;

import static io.varve.proto.v1.ConfigServiceGrpc.getDescribeNodeConfigsMethod;
import static io.varve.proto.v1.ConfigServiceGrpc.getDescribeTopicConfigsMethod;

import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.cli.Failures;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.client.internal.messages.Requests;
import io.varve.proto.NearestName;
import io.varve.proto.v1.ConfigValue;
import io.varve.proto.v1.TopicConfigs;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Fetches the effective configs of a topic or a node. Stateless. */
final class ConfigLookup {
    private ConfigLookup() {}

    /** Returns the configs by name, in the order of the response. */
    static Map<String, ConfigValue> of(AdminMessages configs, Kind kind, String name) {
        List<ConfigValue> found;
        if (kind == Kind.BROKER) {
            found = configs.call(getDescribeNodeConfigsMethod(), Requests.describeNodeConfigs(Kind.nodeId(name)))
                    .join()
                    .getConfigsList();
        } else {
            TopicConfigs topic = configs.call(
                            getDescribeTopicConfigsMethod(), Requests.describeTopicConfigs(List.of(name)))
                    .join()
                    .getTopics(0);
            if (topic.hasError()) {
                throw Failures.of(topic.getError());
            }
            found = topic.getConfigsList();
        }
        Map<String, ConfigValue> byName = new LinkedHashMap<>();
        found.forEach(value -> byName.put(value.getName(), value));
        return byName;
    }

    /** Fails if any name is unknown, and suggests the nearest known name for each. */
    static void requireKnown(Collection<String> wanted, Collection<String> known, String what) {
        List<String> problems = new ArrayList<>();
        for (String name : wanted) {
            if (!known.contains(name)) {
                problems.add("there is no " + what + " " + name
                        + NearestName.of(name, known)
                                .map(nearest -> ", did you mean " + nearest + "?")
                                .orElse(""));
            }
        }
        if (!problems.isEmpty()) {
            throw new CommandFailure(
                    ExitStatus.NOT_FOUND,
                    "INVALID_CONFIG",
                    String.join("; ", problems),
                    "list all configs and settings with varve config explain");
        }
    }
}
