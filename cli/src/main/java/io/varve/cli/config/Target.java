// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.config;

import io.varve.cli.CommandFailure;
import java.util.List;

/**
 * The resource that a command names, and the arguments after it. <i>Immutable.</i>
 *
 * @param name the topic name or node id; empty for the cluster, which has no name
 */
record Target(Kind kind, String name, List<String> rest) {

    /** @param arguments all that follow the kind */
    static Target of(String command, Kind kind, List<String> arguments) {
        if (kind == Kind.CLUSTER) {
            return new Target(kind, "", arguments);
        }
        if (arguments.isEmpty()) {
            throw missing(command, "NAME");
        }
        kind.check(arguments.get(0));
        return new Target(kind, arguments.get(0), arguments.subList(1, arguments.size()));
    }

    static CommandFailure missing(String command, String argument) {
        return CommandFailure.usage(
                "varve config " + command + " needs " + argument, "see varve config " + command + " --help");
    }
}
