// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.transaction;

import static io.varve.proto.v1.TransactionServiceGrpc.getAbortHangingTransactionMethod;
import static io.varve.proto.v1.TransactionServiceGrpc.getAbortTransactionMethod;
import static io.varve.proto.v1.TransactionServiceGrpc.getListOpenTransactionsMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.ClientCommand;
import io.varve.cli.CommandFailure;
import io.varve.cli.Confirmation;
import io.varve.cli.ExitStatus;
import io.varve.cli.PartitionName;
import io.varve.cli.Units;
import io.varve.client.TopicPartition;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.client.internal.messages.Requests;
import io.varve.proto.AclWords;
import io.varve.proto.v1.AbortTransactionRequest;
import io.varve.proto.v1.ListOpenTransactionsResponse;
import io.varve.proto.v1.OpenTransaction;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "abort",
        description = {
            "Abort an open transaction.",
            "With an ID, the coordinator aborts the transaction in all its partitions, as its timeout would. This is refused once a commit is decided.",
            "With --partition and --offset, the transaction is aborted in that partition only, without its coordinator. Use this form only for a"
                    + " hanging transaction, which the coordinator has lost in an unclean recovery: any other transaction could still commit in its"
                    + " other partitions. It needs the alter permission on the cluster."
        },
        footer = {
            "  varve transaction abort billing-7",
            "  # Abort a hanging transaction.",
            "  varve transaction abort --partition orders:3 --offset 812"
        })
final class TransactionAbort extends ClientCommand {
    @Mixin
    private Confirmation confirmation = new Confirmation();

    @Parameters(paramLabel = "ID", arity = "0..1", description = "The transactional id.")
    private @Nullable String id;

    @Option(
            names = {"-p", "--partition"},
            paramLabel = "TOPIC:PARTITION",
            description = "The partition of a hanging transaction.")
    private @Nullable PartitionName partition;

    @Option(
            names = "--offset",
            paramLabel = "OFFSET",
            converter = Units.Count.class,
            description =
                    "The first offset of the hanging transaction, as varve transaction list --partition shows it.")
    private @Nullable Long offset;

    @Override
    protected int run() throws IOException {
        if (id != null && (partition != null || offset != null)) {
            throw CommandFailure.usage(
                    "a transactional id cannot be combined with --partition or --offset",
                    "use the id alone, unless the coordinator has lost the transaction");
        }
        if (id != null) {
            println(abort(id));
        } else if (partition != null && offset != null) {
            println(abortHanging(partition.single(), offset));
        } else {
            throw CommandFailure.usage(
                    "varve transaction abort needs a transactional id, or both --partition and --offset",
                    partition == null
                            ? "find the id with varve transaction list --open"
                            : "find the offset with varve transaction list --partition " + partition);
        }
        return ExitStatus.OK.code();
    }

    private String abort(String transactionalId) throws IOException {
        String shown = AclWords.shell(transactionalId);
        if (!confirmation.given(
                console(), "This aborts the open transaction of " + shown + " and discards its records and offsets.")) {
            return "nothing was done";
        }
        var request = AbortTransactionRequest.newBuilder().setTransactionalId(transactionalId);
        connect().call(getAbortTransactionMethod(), request.build());
        return "aborted the transaction of " + shown;
    }

    /** Aborts a transaction in one partition, without its coordinator (T14). */
    private String abortHanging(TopicPartition in, long firstOffset) throws IOException {
        needs.cluster("alter");
        needs.topic("describe", in.topic());
        AdminCalls calls = connect();
        AdminMessages messages = calls.messages();
        PartitionTransactions found =
                calls.await(() -> PartitionTransactions.withIds(messages, in, listOpen(messages, in)));
        OpenTransaction hanging = found.at(firstOffset);
        found.warning(hanging).ifPresent(warning -> printlnToErr("warning: " + warning));
        String subject = "the transaction of producer " + hanging.getProducerId() + " (epoch "
                + hanging.getProducerEpoch() + ") at offset " + firstOffset + " of " + found.label();
        if (!confirmation.given(console(), "This aborts " + subject + ", in that partition only.")) {
            return "nothing was done";
        }
        calls.await(() -> {
            // The request names only the producer, whose next transaction may have begun while the command waited
            // for confirmation.
            OpenTransaction still = new PartitionTransactions(in, listOpen(messages, in), found.ids()).at(firstOffset);
            return messages.call(
                            getAbortHangingTransactionMethod(),
                            Requests.abortHangingTransaction(in, still.getProducerId(), still.getProducerEpoch()))
                    .join();
        });
        return "aborted " + subject;
    }

    private static ListOpenTransactionsResponse listOpen(AdminMessages messages, TopicPartition partition) {
        return messages.call(getListOpenTransactionsMethod(), Requests.listOpenTransactions(partition))
                .join();
    }
}
