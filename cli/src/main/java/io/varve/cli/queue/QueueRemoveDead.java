// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.queue;

import static io.varve.proto.v1.QueueServiceGrpc.getRemoveDeadLettersMethod;

import io.varve.cli.Confirmation;
import io.varve.cli.ExitStatus;
import io.varve.cli.ReportCommand;
import io.varve.cli.Units;
import io.varve.proto.v1.RemoveDeadLettersRequest;
import io.varve.proto.v1.RemoveDeadLettersResponse;
import java.io.IOException;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "remove-dead",
        description = {
            "Remove the dead letters of a queue without delivering them again.",
            "It also removes those that a redrive has skipped. They are deleted from the dead-letter topic up to the"
                    + " first one that waits for another queue."
        },
        footer = {"  varve queue remove-dead mailers", "  varve queue remove-dead mailers --before 30d -y"})
final class QueueRemoveDead extends ReportCommand {
    @Mixin
    private Confirmation confirmation = new Confirmation();

    @Parameters(paramLabel = "QUEUE", description = "The name of the queue.")
    private String name = "";

    @Option(
            names = "--before",
            paramLabel = "TIME",
            converter = SinceOption.class,
            description = "Remove only records that died before this time, such as 30d or 2026-01-31T12:00:00Z.")
    private @Nullable Instant before;

    @Override
    protected int run() throws IOException {
        needs.group("delete", name);
        var request = RemoveDeadLettersRequest.newBuilder()
                .setQueue(name)
                .setBeforeMs(before == null ? 0 : Math.max(1, before.toEpochMilli()));
        RemoveDeadLettersResponse found = all(request.clone().setDryRun(true));
        if (found.getRemoved() > 0
                && !confirmation.given(console(), "This removes " + describe(found) + " for good.")) {
            return declined();
        }
        // Records that have died since the question stay.
        RemoveDeadLettersResponse total = all(request.setBeforeMs(found.getNewestMs() + 1));
        print(total, () -> "removed " + describe(total) + "\n");
        return ExitStatus.OK.code();
    }

    private RemoveDeadLettersResponse all(RemoveDeadLettersRequest.Builder request) {
        var total = RemoveDeadLettersResponse.newBuilder();
        do {
            RemoveDeadLettersResponse step = connect().call(getRemoveDeadLettersMethod(), request.build());
            request.clearPositions().addAllPositions(step.getNextList());
            total.setDeadLetterTopic(step.getDeadLetterTopic())
                    .setRemoved(total.getRemoved() + step.getRemoved())
                    .setNewestMs(Math.max(total.getNewestMs(), step.getNewestMs()));
        } while (request.getPositionsCount() > 0);
        return total.build();
    }

    private static String describe(RemoveDeadLettersResponse letters) {
        return Units.counted(letters.getRemoved(), "dead letter") + " from " + letters.getDeadLetterTopic();
    }
}
