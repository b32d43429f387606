// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mqtt;

import com.google.common.collect.Lists;
import com.google.protobuf.MessageOrBuilder;
import io.varve.cli.ItemFailures;
import io.varve.cli.Progress;
import io.varve.cli.ReportCommand;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.MqttDeletion;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** The base class of the subcommands of {@code varve mqtt}. Confined to one thread. */
abstract class MqttSubcommand extends ReportCommand {
    /** This many names of the greatest length still fit into one request. */
    private static final int DELETIONS_PER_CALL = 200;

    /** Reports why a printed list may be incomplete, and returns the exit code. */
    int finishList(boolean reachedLimit, List<Error> unavailableShards) {
        if (reachedLimit && !output.json()) {
            printlnToErr("The list ends at --limit, and may be incomplete.");
        }
        return ItemFailures.ofPartialList(unavailableShards).finish(output.json(), console());
    }

    /** Deletes any number of names with as many calls as they need. */
    List<MqttDeletion> deleteAll(List<String> names, Function<List<String>, List<MqttDeletion>> call) {
        List<MqttDeletion> results = new ArrayList<>();
        try (Progress progress = names.size() > DELETIONS_PER_CALL
                ? Progress.of(console(), "deleting", names.size())
                : Progress.none()) {
            for (List<String> part : Lists.partition(names, DELETIONS_PER_CALL)) {
                results.addAll(call.apply(part));
                progress.stepTo(results.size());
            }
        }
        return results;
    }

    /** Prints the results of deletions, and returns the exit code. */
    int finishDeletions(MessageOrBuilder answer, List<MqttDeletion> results) {
        return printLines(answer, results, MqttDeletion::getError, one -> "deleted " + MqttReport.word(one.getName()));
    }
}
