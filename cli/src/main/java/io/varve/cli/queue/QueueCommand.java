// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.queue;

import io.varve.cli.ParentCommand;
import picocli.CommandLine.Command;

/** Queues, whose workers acknowledge each record. Confined to one thread. */
@Command(
        name = "queue",
        aliases = "queues",
        description = "Manage queues and their dead letters.",
        subcommands = {
            QueueCreate.class,
            QueueList.class,
            QueueDescribe.class,
            QueueAlter.class,
            QueueReset.class,
            QueueDelete.class,
            QueueDead.class,
            QueueRedrive.class,
            QueueRemoveDead.class
        },
        footer = {"", "To take records from a queue, use `varve consume TOPIC --queue QUEUE`."})
public final class QueueCommand extends ParentCommand {}
