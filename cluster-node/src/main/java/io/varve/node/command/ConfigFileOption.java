// SPDX-License-Identifier: Apache-2.0
package io.varve.node.command;

import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.node.bootstrap.Features;
import io.varve.node.bootstrap.StartFailure;
import io.varve.node.bootstrap.StartFailure.Reason;
import io.varve.node.config.ConfigException;
import io.varve.node.config.ConfigReader;
import io.varve.node.config.LoadedConfig;
import java.nio.file.Path;
import java.util.Set;
import picocli.CommandLine.Option;

/** {@code --config FILE}, shared by the commands. */
public final class ConfigFileOption {

    @Option(
            names = "--config",
            required = true,
            paramLabel = "FILE",
            description = "The node's configuration file, in YAML. An environment variable VARVE_NODE_<KEY> overrides"
                    + " the setting in the file. To list the settings, run varve node settings.")
    @SuppressWarnings("NullAway.Init") // set by picocli
    private Path file;

    LoadedConfig load() throws StartFailure {
        return load(file);
    }

    public static LoadedConfig load(Path file) throws StartFailure {
        try {
            return new ConfigReader(System.getenv(), new CatalogTopicDefaults(), Features.SETTINGS).readFile(file);
        } catch (ConfigException e) {
            throw new StartFailure(
                    Reason.INVALID_CONFIG,
                    String.join("\n", e.problems()),
                    "correct " + file
                            + " (or the environment variable that the error names) and run the command again");
        }
    }

    /** Validates topic defaults against {@link TopicConfigCatalog}. */
    private static final class CatalogTopicDefaults implements ConfigReader.TopicDefaults {

        @Override
        public Set<String> names() {
            return TopicConfigCatalog.all().keySet();
        }

        @Override
        public String problem(String name, String value) {
            return TopicConfigCatalog.problem(name, TopicConfigCatalog.plain(name, value))
                    .orElse("");
        }
    }
}
