// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.remote;

import io.varve.cli.ParentCommand;
import io.varve.cli.Units;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import picocli.CommandLine.Command;

/** The backups in the remote store. Confined to one thread. */
@Command(
        name = "remote",
        description = {
            "List, restore and purge the backups in the remote store.",
            "The store keeps the records, configs and committed offsets of each tiered topic under a prefix, and with backup.enable"
                    + " also the state of the cluster. These commands need a super user."
        },
        subcommands = {RemoteList.class, RemoteRestore.class, RemoteRelease.class, RemotePurge.class},
        footer = {
            "  varve remote list",
            "  # Restore a deleted topic: first the plan, then the restore.",
            "  varve remote restore orders",
            "  varve remote restore orders --execute"
        })
public final class RemoteCommand extends ParentCommand {
    /** Returns a time with its age, or "none" for 0. */
    static String when(long millis) {
        return millis == 0
                ? "none"
                : Instant.ofEpochMilli(millis).truncatedTo(ChronoUnit.SECONDS) + " ("
                        + Units.span(Math.max(0, System.currentTimeMillis() - millis)) + " ago)";
    }
}
