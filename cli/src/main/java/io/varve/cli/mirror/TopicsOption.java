// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mirror;

import io.varve.cli.CommandFailure;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** {@code --topics} of the commands that act on some of a link's topics. Confined to the thread of the command. */
final class TopicsOption {
    @Option(
            names = "--topics",
            paramLabel = "PATTERN",
            split = ",",
            converter = LinkCommand.Name.class,
            description =
                    "Select only these topics, by names or patterns such as 'orders-*' (default: all topics of the link).")
    private @Nullable List<String> patterns;

    /** Returns the patterns; empty if the option is absent. */
    List<String> patterns() {
        if (patterns != null && patterns.isEmpty()) {
            throw CommandFailure.usage("--topics names no topic", "name a topic, or omit --topics to select all");
        }
        return patterns == null ? List.of() : patterns;
    }
}
