// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.queue;

import io.varve.cli.ConnectionOptions;
import io.varve.cli.Console;
import io.varve.cli.OutputOptions;
import io.varve.client.internal.messages.QueueMessages;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import picocli.CommandLine.Mixin;

/** What all subcommands of {@code varve queue} have in common. Confined to one thread. */
abstract class QueueSubcommand implements Callable<Integer> {
    final Console console;

    @Mixin
    ConnectionOptions connection = new ConnectionOptions();

    @Mixin
    OutputOptions output = new OutputOptions();

    QueueSubcommand(Console console) {
        this.console = console;
    }

    QueueCalls connect() {
        return new QueueCalls(console, connection);
    }

    /** Connects for a single call. */
    <T> T ask(Function<QueueMessages, CompletableFuture<T>> call) {
        try (QueueCalls calls = connect()) {
            return calls.ask(call);
        }
    }
}
