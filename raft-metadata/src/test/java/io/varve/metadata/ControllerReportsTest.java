// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.CommandBody.ReportDamage;
import io.varve.metadata.command.CommandBody.ReportFreshStart;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.ReplicaId;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Damage reports may be committed twice, and late. */
class ControllerReportsTest {
    private static final BrokerRef SELF = new BrokerRef(1, 9);
    private static final List<ReplicaId> REPLICA = List.of(new ReplicaId(new UUID(1, 1), 2));

    private final List<MetadataCommand> sent = new ArrayList<>();
    private final CompletableFuture<ApplyReply> reply = new CompletableFuture<>();
    private final Controller controller = new Controller(
            command -> {
                sent.add(command);
                return reply;
            },
            () -> MetadataImage.EMPTY,
            () -> new UUID(7, 7));

    @Test
    void shouldRetryAReportWithTheSameRequestId() {
        CommandBody damage = new ReportDamage(SELF, REPLICA, "bad");
        report(damage, new ReportDamage(SELF, REPLICA, "bad"));
        assertThat(sent.get(0).requestId()).isPresent().isEqualTo(sent.get(1).requestId());
    }

    @Test
    void shouldUseANewRequestIdForDamageAfterAFreshStart() {
        CommandBody damage = new ReportDamage(SELF, REPLICA, "bad");
        report(damage, new ReportFreshStart(SELF, REPLICA), damage);
        assertThat(sent).extracting(MetadataCommand::requestId).doesNotHaveDuplicates();
    }

    @Test
    void shouldUseANewRequestIdForAReportThatRepeatsACompletedOne() {
        report(new ReportFreshStart(SELF, REPLICA));
        reply.complete(new ApplyReply(1, 1, new CommandResult.Done()));
        report(new ReportFreshStart(SELF, REPLICA));
        assertThat(sent).extracting(MetadataCommand::requestId).doesNotHaveDuplicates();
    }

    private void report(CommandBody... reports) {
        for (CommandBody report : reports) {
            var unused = controller.report(report);
        }
    }
}
