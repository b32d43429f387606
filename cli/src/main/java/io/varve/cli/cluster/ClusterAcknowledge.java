// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import static io.varve.proto.v1.RecoveryServiceGrpc.getAcknowledgeDataLossMethod;
import static io.varve.proto.v1.RecoveryServiceGrpc.getListDataLossMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.cli.PartitionName;
import io.varve.cli.ProtoJson;
import io.varve.cli.ReportCommand;
import io.varve.cli.Table;
import io.varve.cli.Units;
import io.varve.proto.v1.AcknowledgeDataLossRequest;
import io.varve.proto.v1.AcknowledgeDataLossResponse;
import io.varve.proto.v1.DataLossNotice;
import io.varve.proto.v1.ListDataLossResponse;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "acknowledge",
        aliases = "ack",
        description = {
            "List or clear the data-loss notices of unclean leader elections and abandoned offsets.",
            "Without arguments, the command lists the notices."
        },
        footer = {
            "  varve cluster acknowledge",
            "  varve cluster acknowledge orders:0",
            "  varve cluster acknowledge --all"
        })
final class ClusterAcknowledge extends ReportCommand {
    @Parameters(
            paramLabel = "TOPIC[/PARTITION]",
            arity = "0..*",
            description = "The partitions whose notices to clear. A topic name selects all of its partitions.")
    private List<PartitionName> names = List.of();

    @Option(names = "--all", description = "Clear every data-loss notice.")
    private boolean all;

    @Override
    protected int run() {
        needs.cluster(all || !names.isEmpty() ? "alter" : "describe");
        if (all && !names.isEmpty()) {
            throw CommandFailure.usage(
                    "--all cannot be combined with " + names.get(0), "give either partitions or --all");
        }
        AdminCalls calls = connect();
        println(all || !names.isEmpty() ? acknowledge(calls) : list(calls));
        return ExitStatus.OK.code();
    }

    private String list(AdminCalls calls) {
        ListDataLossResponse answer = calls.call(getListDataLossMethod());
        if (output.json()) {
            return ProtoJson.of(answer);
        }
        return answer.getTotal() == 0
                ? "There are no data-loss notices."
                : table(answer.getNoticesList()) + "\nTo clear " + Units.counted(answer.getTotal(), "notice")
                        + ", run `varve cluster acknowledge --all`, or name partitions.";
    }

    private String acknowledge(AdminCalls calls) {
        var request = AcknowledgeDataLossRequest.newBuilder().setAll(all);
        for (PartitionName name : names) {
            var selector = request.addSelectorsBuilder().setTopic(name.topic());
            name.partition().ifPresent(selector::setPartition);
        }
        AcknowledgeDataLossResponse answer = calls.call(getAcknowledgeDataLossMethod(), request.build());
        if (output.json()) {
            return ProtoJson.of(answer);
        }
        return answer.getTotal() == 0
                ? "There was no data-loss notice to clear."
                : table(answer.getNoticesList()) + "\nCleared " + Units.counted(answer.getTotal(), "notice") + ".";
    }

    /** Certain losses come last, where a long table leaves them on the screen. */
    static String table(List<DataLossNotice> notices) {
        Table table = new Table(
                "PARTITION", "TIME", ">LEADER", ">ELECTIONS", ">CONTINUED-AT", ">AT-RISK-FROM", "RECORDS-LOST");
        for (DataLossNotice notice : notices.stream()
                .sorted(Comparator.comparing(one -> one.getLostAllReplicas() || one.getKnownLostRecords() > 0))
                .toList()) {
            table.row(
                    notice.getTopic() + ":" + notice.getPartition(),
                    Instant.ofEpochMilli(notice.getTimeMs()).truncatedTo(ChronoUnit.SECONDS),
                    notice.getLeader(),
                    notice.getElections(),
                    notice.getLogEndOffset(),
                    notice.getFirstOffsetAtRisk(),
                    lost(notice));
        }
        return table.render();
    }

    private static String lost(DataLossNotice notice) {
        if (notice.getAbandonedOffsets() == 0) {
            return lostInElections(notice);
        }
        return (notice.getElections() == 0 ? "" : lostInElections(notice) + ", and ")
                + Units.counted(notice.getAbandonedOffsets(), "abandoned offset");
    }

    private static String lostInElections(DataLossNotice notice) {
        if (notice.getKnownLostRecords() > 0) {
            return "at least " + Units.grouped(notice.getKnownLostRecords());
        }
        return notice.getLostAllReplicas() ? "all: no replica's disk is left" : "unknown";
    }
}
