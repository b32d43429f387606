// SPDX-License-Identifier: Apache-2.0
package io.varve.node.command;

import io.varve.node.bootstrap.Features;
import io.varve.node.config.SettingsHelp;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** {@code varve node settings}: lists all node settings. */
@Command(
        name = "settings",
        description = "List all node settings with their defaults, valid values and descriptions.",
        mixinStandardHelpOptions = true)
public final class SettingsCommand implements Callable<Integer> {

    @CommandLine.Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandLine.Model.CommandSpec spec;

    @Override
    public Integer call() {
        SettingsHelp.lines(Features.SETTINGS).forEach(spec.commandLine().getOut()::println);
        spec.commandLine().getOut().flush();
        return 0;
    }
}
