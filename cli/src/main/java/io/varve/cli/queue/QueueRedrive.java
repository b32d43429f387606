// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.queue;

import static io.varve.proto.v1.QueueServiceGrpc.getRedriveMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.CommandFailure;
import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import io.varve.cli.Failures;
import io.varve.cli.Progress;
import io.varve.cli.ReportCommand;
import io.varve.cli.Units;
import io.varve.proto.v1.RedriveRequest;
import io.varve.proto.v1.RedriveResponse;
import java.time.Instant;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "redrive",
        description = {
            "Deliver the dead letters of a queue again.",
            "The original records become available again, with no failures and for this queue only. If an original"
                    + " is gone, its copy is produced to the same topic, where consumer groups see it again. Without --execute, the"
                    + " command only counts them. The next redrive continues where this one ends. The exit code is 7 if it"
                    + " skipped dead letters that are unreadable or cannot be produced; they are kept."
        },
        footer = {
            "  # Count the dead letters, then redrive them.",
            "  varve queue redrive mailers",
            "  varve queue redrive mailers --execute",
            "  varve queue redrive mailers --since 1h --to mails --execute"
        })
final class QueueRedrive extends ReportCommand {
    @Parameters(paramLabel = "QUEUE", description = "The name of the queue.")
    private String name = "";

    @Option(
            names = "--since",
            paramLabel = "TIME",
            converter = SinceOption.class,
            description = "Redrive only records that died after this time, such as 1h or 2026-01-31T12:00:00Z. Later"
                    + " redrives do not return to the older ones, which are kept.")
    private @Nullable Instant since;

    @Option(
            names = "--to",
            paramLabel = "TOPIC",
            description =
                    "If an original record is gone, produce its copy to this topic (default: the original's topic,"
                            + " if only this queue reads it, it is not compacted, and you may write to it).")
    private String to = "";

    @Option(names = "--execute", description = "Redrive the dead letters (default: only count them).")
    private boolean execute;

    @Override
    protected int run() {
        needs.group("read", name);
        if (!to.isEmpty()) {
            needs.topic("write", to);
        }
        RedriveRequest request = RedriveRequest.newBuilder()
                .setQueue(name)
                .setSinceMs(since == null ? 0 : since.toEpochMilli())
                .setToTopic(to)
                .setDryRun(!execute)
                .build();
        AdminCalls calls = connect();
        RedriveResponse total = all(console(), request, step -> calls.call(getRedriveMethod(), step));
        print(total, () -> report(total, request));
        if (!execute && total.getRedriven() + total.getProduced() > 0) {
            note("nothing was done; add --execute to redrive the dead letters");
        }
        if (execute && total.getGone() > 0) {
            note("to return to the skipped dead letters, use varve group reset-offsets " + name + ".redrive");
        }
        return status(total, request).code();
    }

    static ExitStatus status(RedriveResponse total, RedriveRequest request) {
        return request.getDryRun() || total.getGone() + total.getUnreadable() == 0 ? ExitStatus.OK : ExitStatus.PARTIAL;
    }

    /** Repeats the call until nothing remains, and returns the sum of the responses. */
    static RedriveResponse all(
            Console console, RedriveRequest request, Function<RedriveRequest, RedriveResponse> call) {
        RedriveResponse total = call.apply(request);
        long planned = total.getRemaining();
        try (Progress progress =
                planned > 0 ? Progress.of(console, total.getDeadLetterTopic(), planned) : Progress.none()) {
            while (total.getRemaining() > 0) {
                RedriveResponse step = call.apply(
                        request.toBuilder().addAllPositions(total.getNextList()).build());
                total = step.toBuilder()
                        .setRedriven(total.getRedriven() + step.getRedriven())
                        .setProduced(total.getProduced() + step.getProduced())
                        .setGone(total.getGone() + step.getGone())
                        .setSkipped(total.getSkipped() + step.getSkipped())
                        .setUnreadable(total.getUnreadable() + step.getUnreadable())
                        .build();
                progress.stepTo(planned - total.getRemaining());
            }
        } catch (CompletionException e) {
            CommandFailure failure = Failures.of(e);
            throw request.getDryRun()
                    ? failure
                    : failure.withMessage(
                            "the redrive stopped after " + deadLetters(total.getRedriven() + total.getProduced())
                                    + ", and can be repeated: " + failure.message());
        }
        return total;
    }

    static String report(RedriveResponse total, RedriveRequest request) {
        boolean isDone = !request.getDryRun();
        String skipped = isDone ? "skipped " : "would skip ";
        StringBuilder text = new StringBuilder((isDone ? "redrove " : "would redrive ")
                + deadLetters(total.getRedriven()) + " from " + total.getDeadLetterTopic() + "\n");
        if (total.getProduced() > 0) {
            text.append((isDone ? "produced " : "would produce ") + deadLetters(total.getProduced())
                    + " without an original record to "
                    + (request.getToTopic().isEmpty()
                            ? "the original topic, where consumer groups see it again"
                            : request.getToTopic())
                    + "\n");
        }
        if (total.getGone() > 0) {
            text.append(skipped + deadLetters(total.getGone()) + " without an original record"
                    + (isDone ? "" : "; add --to TOPIC to produce the copies") + "\n");
        }
        if (total.getUnreadable() > 0) {
            text.append(skipped + deadLetters(total.getUnreadable()) + " that cannot be read\n");
        }
        if (total.getSkipped() > total.getUnreadable()) {
            text.append(skipped + deadLetters(total.getSkipped() - total.getUnreadable()) + " of other queues"
                    + (request.getSinceMs() > 0 ? " or from before --since" : "") + "\n");
        }
        return text.toString();
    }

    private static String deadLetters(long count) {
        return Units.counted(count, "dead letter");
    }
}
