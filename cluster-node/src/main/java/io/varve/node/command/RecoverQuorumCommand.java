// SPDX-License-Identifier: Apache-2.0
package io.varve.node.command;

import io.varve.node.bootstrap.StartFailure;
import io.varve.node.bootstrap.StartFailure.Reason;
import java.io.Console;
import java.io.PrintWriter;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code varve node recover-quorum}: shows what a stopped voter has, asks, and makes it the only voter of a new quorum. */
@Command(
        name = "recover-quorum",
        description = {
            "Re-form the metadata quorum from this voter after a majority of the voters lost their disks.",
            "Stop all nodes first, and run this command on one voter only. Metadata changes that this"
                    + " voter has missed are lost. See docs/operations/recovery.md."
        },
        footerHeading = "%nExamples:%n",
        footer = {
            "  # See how recent this voter's metadata is and what may be lost.",
            "  varve node recover-quorum --config node.yaml --dry-run",
            "  varve node recover-quorum --config node.yaml"
        },
        mixinStandardHelpOptions = true)
public final class RecoverQuorumCommand implements Callable<Integer> {
    @Mixin
    @SuppressWarnings("NullAway.Init") // set by picocli
    private ConfigFileOption config;

    @Option(
            names = "--dry-run",
            description = "Show this voter's metadata and what may be lost, without recovering the quorum.")
    private boolean dryRun;

    @Option(
            names = {"-y", "--yes"},
            description = "Do not ask for confirmation.")
    private boolean yes;

    @CommandLine.Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandLine.Model.CommandSpec spec;

    @Override
    public Integer call() throws StartFailure {
        PrintWriter out = spec.commandLine().getOut();
        boolean isDone = QuorumRecovery.run(
                config.load().config(),
                text -> {
                    out.println(text);
                    out.flush();
                },
                dryRun,
                this::isConfirmed);
        return isDone || dryRun ? 0 : 1;
    }

    private boolean isConfirmed() throws StartFailure {
        if (yes) {
            return true;
        }
        Console terminal = System.console();
        if (terminal == null) {
            throw new StartFailure(
                    Reason.USAGE,
                    "the recovery needs a confirmation, but there is no terminal",
                    "add --yes to confirm it");
        }
        String answer = terminal.readLine("Re-form the quorum from this voter? [y/N] ");
        return answer != null && answer.strip().toLowerCase(Locale.ROOT).matches("y|yes");
    }
}
