// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.local;

import io.varve.cli.Confirmation;
import io.varve.cli.ExitStatus;
import io.varve.cli.Subcommand;
import io.varve.cli.TimeoutVariable;
import io.varve.cli.Units;
import io.varve.cli.WaitIndicator;
import io.varve.cli.profile.Profiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "down",
        description = "Stop the local cluster. Its data is kept unless you add --wipe.",
        footer = {
            "  varve local down",
            "  # Stop the cluster and delete its data without confirmation.",
            "  varve local down --wipe -y"
        })
final class LocalDown extends Subcommand {
    @Mixin
    private LocalCommand.DirectoryOption directory = new LocalCommand.DirectoryOption();

    @Mixin
    private Confirmation confirmation = new Confirmation();

    @Option(
            names = "--wipe",
            description =
                    "Also delete the cluster's records, configuration and logs, and the backups in its remote-store directory.")
    private boolean wipe;

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            converter = Units.Time.class,
            description =
                    "How long to wait for the nodes to stop, such as 2m (default: 60s, or VARVE_TIMEOUT if that is longer).")
    private @Nullable Duration timeout;

    @Override
    public Integer call() throws IOException {
        LocalDirectory local = directory.open();
        if (local.nodes().isEmpty()) {
            throw LocalStatus.noCluster(local, directory);
        }
        if (wipe
                && !confirmation.given(
                        console(),
                        "This deletes the local cluster in " + local.root() + " with all its records ("
                                + Units.humanBytes(local.sizeBytes()) + ").")) {
            return declined();
        }
        try (FileChannel lock = local.lock()) {
            LocalState state = local.state().orElseThrow();
            Duration limit = TimeoutVariable.orAtLeast(NodeStop.LIMIT, timeout, console());
            try (WaitIndicator wait = WaitIndicator.of(console(), "the nodes to stop", limit)) {
                new NodeStop(local, console()).stop(state.nodes(), wait, !wipe);
            }
            local.save(state.stopped());
            if (wipe) {
                local.wipe();
                new LocalSecurity(local).deleteProfile(new Profiles(console()));
                println("wiped " + local.root());
            }
        }
        return ExitStatus.OK.code();
    }
}
