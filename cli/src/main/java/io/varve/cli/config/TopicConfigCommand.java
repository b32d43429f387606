// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.config;

import io.varve.cli.ReportCommand;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** A command that changes configs of one topic; what it changes are its further parameters. */
abstract class TopicConfigCommand extends ReportCommand {
    @Parameters(
            index = "0",
            paramLabel = "topic",
            converter = Kind.Converter.class,
            description = "The resource type, which must be topic. Node settings cannot be changed at run time.")
    private Kind kind = Kind.TOPIC;

    @Parameters(index = "1", paramLabel = "NAME", description = "The topic name.")
    private String name = "";

    @Option(names = "--dry-run", description = "Validate the change without applying it.")
    private boolean dryRun;

    abstract ConfigChangeRequest changes(String topic, boolean dryRun);

    @Override
    protected int run() {
        kind.requireChangeable(name);
        ConfigChangeRequest changes = changes(name, dryRun);
        return changes.make(connect(), output.json(), console());
    }
}
