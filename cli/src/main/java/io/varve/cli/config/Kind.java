// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.config;

import io.varve.cli.CommandFailure;
import java.util.Locale;
import picocli.CommandLine.ITypeConverter;

/** The type of resource whose configs a command reads or changes. */
enum Kind {
    TOPIC,
    BROKER,
    CLUSTER;

    /** Throws a usage error if this is {@code BROKER} and the name is not a node id. */
    void check(String name) {
        if (this == BROKER) {
            nodeId(name);
        }
    }

    static int nodeId(String name) {
        if (!name.matches("[1-9]\\d{0,8}")) {
            throw CommandFailure.usage("'" + name + "' is not a node id", "list the nodes with varve broker list");
        }
        return Integer.parseInt(name);
    }

    static final class Converter implements ITypeConverter<Kind> {
        @Override
        public Kind convert(String value) {
            return switch (value.toLowerCase(Locale.ROOT)) {
                case "topic", "topics" -> TOPIC;
                case "broker", "brokers", "node", "nodes" -> BROKER;
                case "cluster" -> CLUSTER;
                default ->
                    throw CommandFailure.usage(
                            "'" + value + "' is not a resource type that has configs",
                            "write topic NAME, broker ID or cluster");
            };
        }
    }
}
