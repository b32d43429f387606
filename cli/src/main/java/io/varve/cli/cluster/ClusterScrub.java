// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import static io.varve.proto.v1.ScrubServiceGrpc.getPlanScrubMethod;
import static io.varve.proto.v1.ScrubServiceGrpc.getScrubStepMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.cli.ProgressLine;
import io.varve.cli.ReportCommand;
import io.varve.cli.Table;
import io.varve.cli.Units;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.proto.v1.PlanScrubRequest;
import io.varve.proto.v1.ScrubFinding;
import io.varve.proto.v1.ScrubReport;
import io.varve.record.Sizes;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "scrub",
        description = {
            "Verify the stored batches of a topic, a node or the whole cluster now.",
            "Each node reads its replicas without a rate limit, and repairs the holes (unreadable ranges of offsets)"
                    + " that it finds. Ctrl-C ends the scrub. The exit code is 10 if holes remain, and otherwise 7 if"
                    + " a replica could not be scrubbed."
        },
        footer = {"  varve cluster scrub --topic orders", "  varve cluster scrub --node 3", "  varve cluster scrub"})
final class ClusterScrub extends ReportCommand {

    private static final long POLL_NANOS = 200_000_000;

    @Option(names = "--topic", paramLabel = "TOPIC", description = "Scrub only the replicas of this topic.")
    private @Nullable String topic;

    @Option(names = "--node", paramLabel = "ID", description = "Scrub only the replicas on this node.")
    private @Nullable Integer node;

    @Option(
            names = "--repair-timeout",
            paramLabel = "DURATION",
            defaultValue = "30s",
            converter = Units.Time.class,
            description = "How long to wait after the scrub for open holes to be repaired (default: ${DEFAULT-VALUE}).")
    private Duration repairTimeout = Duration.ZERO;

    @Override
    protected int run() {
        needs.cluster("alter");
        if (node != null && node < 1) {
            throw CommandFailure.usage("'" + node + "' is not a node id", "list the nodes with varve broker list");
        }
        if (topic != null && topic.isEmpty()) {
            throw CommandFailure.usage("the name after --topic is empty", "list the topics with varve topic list");
        }
        AdminCalls calls = connect();
        var request = PlanScrubRequest.newBuilder()
                .setTopic(topic == null ? "" : topic)
                .setNodeId(node == null ? 0 : node);
        AdminMessages messages = AdminMessages.of(calls.client());
        var run = new ScrubRun(
                calls.call(getPlanScrubMethod(), request.build()),
                step -> messages.call(getScrubStepMethod(), step).join());
        ExecutorService threads = Executors.newCachedThreadPool();
        try (var line = new ProgressLine(console(), output.json())) {
            CompletableFuture<Void> scrubbed = run.start(threads);
            while (!scrubbed.isDone()) {
                line.show(run.progress());
                LockSupport.parkNanos(POLL_NANOS);
            }
            scrubbed.join();
            long beganNanos = System.nanoTime();
            int open;
            while ((open = run.refreshHoles()) > 0 && System.nanoTime() - beganNanos < repairTimeout.toNanos()) {
                line.show("waiting for the repair of " + Units.counted(open, "hole"));
                LockSupport.parkNanos(POLL_NANOS);
            }
        } finally {
            threads.shutdownNow();
        }
        ScrubReport report = run.report();
        print(report, () -> render(report));
        return status(report).code();
    }

    static ExitStatus status(ScrubReport report) {
        if (report.getFindingsList().stream().anyMatch(one -> one.getHolesOpen() > 0)) {
            return ExitStatus.UNHEALTHY;
        }
        return report.getFindingsList().stream().anyMatch(ScrubFinding::hasError) ? ExitStatus.PARTIAL : ExitStatus.OK;
    }

    static String render(ScrubReport report) {
        String scrubbed = "Scrubbed " + Units.counted(report.getScrubbedReplicas(), "replica") + " ("
                + Sizes.of(report.getBytes()) + ")";
        if (report.getFindingsCount() == 0) {
            return scrubbed + ", and found no damage.\n";
        }
        Table table = new Table("PARTITION", ">NODE", ">HOLES-FOUND", ">HOLES-OPEN", "RESULT");
        for (ScrubFinding one : report.getFindingsList()) {
            String result = one.getHolesOpen() > 0 ? "damaged" : "repaired";
            table.row(
                    one.getTopic() + ":" + one.getPartition(),
                    one.getNodeId(),
                    one.getHolesFound(),
                    one.getHolesOpen(),
                    one.hasError() ? "not scrubbed: " + one.getError().getMessage() : result);
        }
        return table.render() + "\n" + scrubbed
                + switch (status(report)) {
                    case OK -> ", and repaired all damage.\n";
                    case PARTIAL -> ". Run the command again when `varve cluster health` shows no problem.\n";
                    default -> ". Holes remain, so remove no replica; `varve why TOPIC` shows the next step.\n";
                };
    }
}
