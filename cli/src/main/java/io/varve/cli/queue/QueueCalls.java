// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.queue;

import io.varve.cli.ConnectionOptions;
import io.varve.cli.Console;
import io.varve.cli.Failures;
import io.varve.client.VarveClient;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.client.internal.messages.QueueMessages;
import io.varve.proto.v1.DescribeQueuesRequest;
import io.varve.proto.v1.DescribeQueuesResponse;
import io.varve.proto.v1.QueueDescription;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** One command's connection, whose calls say so when they take long. Confined to the thread of the command. */
final class QueueCalls implements AutoCloseable {
    private final Console console;
    private final ConnectionOptions connection;
    private final VarveClient client;

    QueueCalls(Console console, ConnectionOptions connection) {
        this.console = console;
        this.connection = connection;
        this.client = connection.client(console);
    }

    VarveClient client() {
        return client;
    }

    <T> T ask(Function<QueueMessages, CompletableFuture<T>> call) {
        return connection.ask(
                console,
                () -> call.apply(AdminMessages.of(client).queueMessages()).join());
    }

    DescribeQueuesResponse describe(List<String> names) {
        DescribeQueuesRequest request =
                DescribeQueuesRequest.newBuilder().addAllQueues(names).build();
        return ask(queues -> queues.describe(request));
    }

    /** @throws CommandFailure if the queue does not exist, or cannot be described */
    QueueDescription describe(String name) {
        QueueDescription queue = describe(List.of(name)).getQueues(0);
        if (queue.hasError()) {
            throw Failures.of(queue.getError());
        }
        return queue;
    }

    @Override
    public void close() {
        client.close();
    }
}
