// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.access;

import static io.varve.proto.v1.PartitionCapServiceGrpc.getListPartitionCapsMethod;
import static io.varve.proto.v1.PartitionCapServiceGrpc.getRemovePartitionCapMethod;
import static io.varve.proto.v1.PartitionCapServiceGrpc.getSetPartitionCapMethod;

import io.varve.cli.ClientCommand;
import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.cli.ParentCommand;
import io.varve.cli.ReportCommand;
import io.varve.cli.Table;
import io.varve.cli.Units;
import io.varve.proto.v1.ListPartitionCapsResponse;
import io.varve.proto.v1.PartitionCap;
import io.varve.proto.v1.RemovePartitionCapRequest;
import io.varve.proto.v1.SetPartitionCapRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "prefix",
        description = "Cap the partitions under a prefix of topic names.",
        subcommands = {
            QuotaPrefixCommand.SetCap.class,
            QuotaPrefixCommand.ListCaps.class,
            QuotaPrefixCommand.RemoveCap.class
        })
final class QuotaPrefixCommand extends ParentCommand {
    private static final String PREFIX_HELP = "The beginning of the topic names, such as team-a. with its final dot.";

    /** ACLs write a prefix as {@code topic:team-a.*}, which therefore works here too. */
    static String prefix(String typed) {
        String prefix = typed.strip().replaceFirst("(?i)^topic\\s*:\\s*", "").replaceFirst("\\*$", "");
        if (prefix.isEmpty()) {
            throw CommandFailure.usage(
                    "\"" + typed + "\" is not a prefix of topic names", "give at least one character, as in team-a.");
        }
        return prefix;
    }

    @Command(
            name = "set",
            description = {
                "Set the partition cap of a prefix.",
                "A request that would give the topics under the prefix more partitions is refused, even for super users."
                        + " Existing partitions remain."
            },
            footer = {"  varve quota prefix set team-a. --partitions 500"})
    static final class SetCap extends ClientCommand {
        @Parameters(paramLabel = "PREFIX", description = PREFIX_HELP)
        private String typed = "";

        @Option(
                names = "--partitions",
                required = true,
                paramLabel = "N",
                converter = Units.Count.class,
                description = "The most partitions that the topics may have together; 0 forbids new ones.")
        private long partitions;

        @Override
        protected int run() {
            String prefix = prefix(typed);
            if (partitions < 0 || partitions > Integer.MAX_VALUE) {
                throw CommandFailure.usage(
                        partitions + " is not a valid partition cap",
                        "to remove the cap, run varve quota prefix remove");
            }
            var request = SetPartitionCapRequest.newBuilder().setPrefix(prefix).setMaxPartitions((int) partitions);
            PartitionCap cap =
                    connect().call(getSetPartitionCapMethod(), request.build()).getCap();
            println("the topics under " + prefix + " may have " + Units.counted(cap.getMaxPartitions(), "partition")
                    + ", and have " + Units.grouped(cap.getPartitions()));
            if (cap.getPartitions() > cap.getMaxPartitions()) {
                note("the existing partitions remain, and new ones are refused");
            }
            return ExitStatus.OK.code();
        }
    }

    @Command(
            name = "list",
            aliases = "ls",
            description = "List the partition caps and their use.",
            footer = {"  varve quota prefix list"})
    static final class ListCaps extends ReportCommand {
        @Override
        protected int run() {
            ListPartitionCapsResponse all = connect().call(getListPartitionCapsMethod());
            Table table = new Table("PREFIX", ">TOPICS", ">PARTITIONS", ">CAP");
            all.getCapsList()
                    .forEach(cap ->
                            table.row(cap.getPrefix(), cap.getTopics(), cap.getPartitions(), cap.getMaxPartitions()));
            print(all, table::render);
            return ExitStatus.OK.code();
        }
    }

    @Command(
            name = "remove",
            aliases = "rm",
            description = "Remove the partition cap of a prefix.",
            footer = {"  varve quota prefix remove team-a."})
    static final class RemoveCap extends ClientCommand {
        @Parameters(paramLabel = "PREFIX", description = PREFIX_HELP)
        private String typed = "";

        @Override
        protected int run() {
            String prefix = prefix(typed);
            var request = RemovePartitionCapRequest.newBuilder().setPrefix(prefix);
            connect().call(getRemovePartitionCapMethod(), request.build());
            println("removed the partition cap of " + prefix);
            return ExitStatus.OK.code();
        }
    }
}
