// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mqtt;

import com.google.protobuf.MessageOrBuilder;
import io.varve.cli.ConnectionOptions;
import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import io.varve.cli.ItemFailures;
import io.varve.cli.OutputOptions;
import io.varve.cli.Progress;
import io.varve.cli.ProtoJson;
import io.varve.client.VarveClient;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.client.internal.messages.MqttMessages;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.MqttDeletion;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import picocli.CommandLine.Mixin;

/** What all subcommands of {@code varve mqtt} have in common. Confined to one thread. */
abstract class MqttSubcommand implements Callable<Integer> {
    /** This many names of the greatest length still fit into one request. */
    private static final int DELETIONS_PER_CALL = 200;

    final Console console;

    @Mixin
    ConnectionOptions connection = new ConnectionOptions();

    @Mixin
    OutputOptions output = new OutputOptions();

    MqttSubcommand(Console console) {
        this.console = console;
    }

    <T> T ask(VarveClient client, Function<MqttMessages, CompletableFuture<T>> call) {
        return connection.ask(
                console,
                () -> call.apply(AdminMessages.of(client).mqttMessages()).join());
    }

    /** Connects for a single call. */
    <T> T ask(Function<MqttMessages, CompletableFuture<T>> call) {
        try (VarveClient client = connection.client(console)) {
            return ask(client, call);
        }
    }

    void print(MessageOrBuilder answer, Supplier<String> text) {
        console.print(output.json() ? ProtoJson.of(answer) + "\n" : text.get());
    }

    int declined() {
        console.println("nothing was done");
        return ExitStatus.OK.code();
    }

    /** Says what a printed list lacks, and returns the exit code. */
    int finishList(boolean reachedLimit, List<Error> unavailableShards) {
        if (reachedLimit && !output.json()) {
            console.err().println("The list ends at --limit, and may be incomplete.");
        }
        ItemFailures failures = new ItemFailures();
        failures.note(Optional.empty()); // The entries of the other shards were printed.
        unavailableShards.forEach(error -> failures.note(true, error));
        return failures.finish(output.json(), console);
    }

    /** Deletes any number of names with as many calls as they need. */
    List<MqttDeletion> deleteAll(List<String> names, Function<List<String>, List<MqttDeletion>> call) {
        List<MqttDeletion> results = new ArrayList<>();
        try (Progress progress =
                names.size() > DELETIONS_PER_CALL ? Progress.of(console, "deleting", names.size()) : Progress.none()) {
            for (int from = 0; from < names.size(); from += DELETIONS_PER_CALL) {
                results.addAll(call.apply(names.subList(from, Math.min(names.size(), from + DELETIONS_PER_CALL))));
                progress.stepTo(results.size());
            }
        }
        return results;
    }

    /** Prints the results of deletions, and returns the exit code. */
    int finishDeletions(MessageOrBuilder answer, List<MqttDeletion> results) {
        ItemFailures failures = new ItemFailures();
        for (MqttDeletion result : results) {
            if (failures.note(result.hasError(), result.getError()) && !output.json()) {
                console.println("deleted " + MqttReport.word(result.getName()));
            }
        }
        if (output.json() && (failures.isEmpty() || results.size() > 1)) {
            console.println(ProtoJson.of(answer));
        }
        return failures.finish(output.json(), console);
    }
}
