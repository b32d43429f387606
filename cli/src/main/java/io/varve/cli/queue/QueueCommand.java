// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.queue;

import io.varve.cli.VarveCommand;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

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
            QueueRedrive.class
        },
        footer = {"", "To take records from a queue, use `varve consume TOPIC --queue QUEUE`."})
public final class QueueCommand implements Callable<Integer> {
    @Spec
    private @Nullable CommandSpec spec;

    @Override
    public Integer call() {
        throw VarveCommand.missingVerb(Objects.requireNonNull(spec).commandLine());
    }
}
