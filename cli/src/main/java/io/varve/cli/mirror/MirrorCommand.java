// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mirror;

import io.varve.cli.ParentCommand;
import picocli.CommandLine.Command;

/** The links of a cluster. Confined to one thread. */
@Command(
        name = "mirror",
        description = {
            "Copy topics and committed offsets from Kafka or another Varve cluster.",
            "A link copies topics into read-only mirror topics with the same names and offsets. Promotion makes them writable."
                    + " With --cluster, a link also copies the users, ACLs and other state of a Varve source."
        },
        subcommands = {
            MirrorCheck.class,
            MirrorCreate.class,
            MirrorStatus.class,
            MirrorVerify.class,
            MirrorAcls.class,
            MirrorPromote.class,
            MirrorAlter.class,
            MirrorPause.class,
            MirrorResume.class,
            MirrorDemote.class,
            MirrorDelete.class
        },
        footer = {
            "  # Copy everything from the cluster that the nodes' file old.properties describes.",
            "  varve mirror create old --topics '*'",
            "  varve mirror verify old",
            "  # Stop the clients, promote, and start the clients on this cluster.",
            "  varve mirror promote old",
            "",
            "In a pattern, * stands for any characters. Quote it, so that the shell does not expand it."
        })
public final class MirrorCommand extends ParentCommand {}
