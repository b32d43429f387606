// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import io.varve.client.Admin;
import io.varve.client.VarveClient;
import io.varve.client.internal.messages.AccessMessages;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.client.internal.messages.ClusterMessages;
import io.varve.client.internal.messages.ConfigMessages;
import io.varve.client.internal.messages.GroupMessages;
import io.varve.client.internal.messages.MirrorMessages;
import io.varve.client.internal.messages.MqttMessages;
import io.varve.client.internal.messages.PlacementMessages;
import io.varve.client.internal.messages.QueueMessages;
import io.varve.client.internal.messages.RemoteMessages;
import io.varve.client.internal.messages.SchemaMessages;
import io.varve.client.internal.messages.TopicMessages;
import io.varve.client.internal.messages.TransactionMessages;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A command's calls to the cluster. Each one waits for its answer, and says so on standard error if that takes long. A
 * failure is thrown as a {@link java.util.concurrent.CompletionException}. Confined to the thread of the command.
 */
public record AdminCalls(Console console, ConnectionOptions connection, VarveClient client) {
    /** Returns the calls that do not wait, for use within {@link #await} or another wait. */
    public AdminMessages messages() {
        return AdminMessages.of(client);
    }

    /** Runs work that blocks, such as several calls in a row. */
    public <T> T await(Supplier<T> work) {
        return connection.ask(console, work);
    }

    public WaitIndicator waitFor(String what) {
        return connection.waitFor(what, console);
    }

    public <T> T admin(Function<Admin, CompletableFuture<T>> call) {
        return ask(client.admin(), call);
    }

    public <T> T cluster(Function<ClusterMessages, CompletableFuture<T>> call) {
        return ask(messages().clusterMessages(), call);
    }

    public <T> T configs(Function<ConfigMessages, CompletableFuture<T>> call) {
        return ask(messages().configMessages(), call);
    }

    public <T> T groups(Function<GroupMessages, CompletableFuture<T>> call) {
        return ask(messages().groupMessages(), call);
    }

    public <T> T mirrors(Function<MirrorMessages, CompletableFuture<T>> call) {
        return ask(messages().mirrorMessages(), call);
    }

    public <T> T mqtt(Function<MqttMessages, CompletableFuture<T>> call) {
        return ask(messages().mqttMessages(), call);
    }

    public <T> T placement(Function<PlacementMessages, CompletableFuture<T>> call) {
        return ask(messages().placementMessages(), call);
    }

    public <T> T queues(Function<QueueMessages, CompletableFuture<T>> call) {
        return ask(messages().queueMessages(), call);
    }

    /** These calls can take longer than the request timeout. */
    public <T> T remote(String what, Function<RemoteMessages, CompletableFuture<T>> call) {
        try (WaitIndicator wait = waitFor(what)) {
            return wait.join(call.apply(messages().remoteMessages()));
        }
    }

    public <T> T schemas(Function<SchemaMessages, CompletableFuture<T>> call) {
        return ask(messages().schemaMessages(), call);
    }

    public <T> T security(Function<AccessMessages, CompletableFuture<T>> call) {
        return ask(messages().securityMessages(), call);
    }

    public <T> T topics(Function<TopicMessages, CompletableFuture<T>> call) {
        return ask(messages().topicMessages(), call);
    }

    public <T> T transactions(Function<TransactionMessages, CompletableFuture<T>> call) {
        return ask(messages().transactionMessages(), call);
    }

    private <S, T> T ask(S service, Function<S, CompletableFuture<T>> call) {
        return await(() -> call.apply(service).join());
    }
}
