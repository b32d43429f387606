// SPDX-License-Identifier: Apache-2.0
package io.varve.node.push;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.command.CommandBody.AlterPartition;
import io.varve.metadata.command.CommandBody.PartitionToAlter;
import io.varve.metadata.image.CommandResult.PartitionResult;
import io.varve.node.partition.TestReplicas;
import io.varve.replication.LoopGroup;
import io.varve.replication.Partition;
import io.varve.replication.PeerPort.Proposal;
import io.varve.replication.protocol.InSyncProposal;
import io.varve.storage.DataDirectory;
import io.varve.storage.LogException;
import io.varve.storage.LogId;
import io.varve.storage.LogSettings;
import io.varve.storage.testkit.SimFs;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class InSyncRequestsTest {

    private static final UUID TOPIC = new UUID(3, 3);

    private final LoopGroup loops = new LoopGroup(1, 0);
    private final Map<Integer, Partition> partitions = new HashMap<>();
    private final List<AlterPartition> asked = new ArrayList<>();
    private final List<CompletableFuture<List<PartitionResult>>> answers = new ArrayList<>();
    private final DataDirectory directory;
    private boolean throwsOnce;
    private final InSyncRequests requests = new InSyncRequests(1, command -> {
        if (throwsOnce) {
            throwsOnce = false;
            throw new IllegalStateException("planned");
        }
        asked.add(command);
        answers.add(new CompletableFuture<>());
        return answers.get(answers.size() - 1);
    });

    InSyncRequestsTest() throws LogException {
        directory = TestReplicas.directory(new SimFs(1), Path.of("/data"));
    }

    @AfterEach
    void close() throws Exception {
        loops.close();
        directory.close();
    }

    @Test
    void shouldKeepTheLatestProposalOfEachPartitionWhileACommandIsInFlight() throws Exception {
        propose(0, 1, 7);
        propose(1, 1, 7);
        propose(2, 1, 7);
        propose(1, 2, 7);
        assertThat(asked).hasSize(1);

        accept(0);

        assertThat(asked).hasSize(2);
        assertThat(asked.get(1).partitions())
                .extracting(each -> each.partition() + "@" + each.partitionEpoch())
                .containsExactly("1@2", "2@1");
    }

    @Test
    void shouldNotSendARepetitionOfWhatWasAnsweredMeanwhile() throws Exception {
        propose(0, 1, 7);
        propose(0, 1, 7);

        accept(0);

        assertThat(asked).hasSize(1);
    }

    @Test
    void shouldResendARepeatedProposalAfterATimeout() throws Exception {
        propose(0, 1, 7);
        propose(0, 1, 7);
        assertThat(asked).hasSize(1);

        answers.get(0).completeExceptionally(new TimeoutException());

        assertThat(asked).containsExactly(asked.get(0), asked.get(0));
    }

    @Test
    void shouldNotWaitForEverBehindACommandWithoutAnAnswer() throws Exception {
        propose(0, 1, 7);
        propose(1, 1, 7);
        propose(1, 1, 7);
        assertThat(asked).hasSize(1);

        propose(1, 1, 7);

        assertThat(asked).hasSize(2);
        propose(2, 1, 7);
        accept(0); // a late response, and not to the command in flight
        assertThat(asked).hasSize(2);
    }

    @Test
    void shouldSplitCommandsBySizeAndNodeEpoch() throws Exception {
        for (int i = 0; i <= 1_001; i++) {
            propose(i, 1, 7);
        }
        propose(1_002, 1, 8);

        accept(0);
        accept(1);
        accept(2);

        assertThat(asked)
                .extracting(each ->
                        each.partitions().size() + " under " + each.leader().brokerEpoch())
                .containsExactly("1 under 7", "1000 under 7", "1 under 7", "1 under 8");
    }

    @Test
    void shouldContinueAfterSendingHasThrown() throws Exception {
        throwsOnce = true;
        propose(0, 1, 7);

        propose(1, 1, 7);

        assertThat(asked)
                .flatExtracting(AlterPartition::partitions)
                .extracting(PartitionToAlter::partition)
                .containsExactly(1);
    }

    private void accept(int command) {
        answers.get(command)
                .complete(asked.get(command).partitions().stream()
                        .map(each -> new PartitionResult(TOPIC, each.partition(), Optional.empty(), Optional.empty()))
                        .toList());
    }

    private void propose(int number, int partitionEpoch, long brokerEpoch) throws LogException {
        LogId id = new LogId(TOPIC, number);
        if (!partitions.containsKey(number)) {
            var runtime = TestReplicas.runtime(loops, 0);
            var settings = TestReplicas.settings(1);
            partitions.put(
                    number,
                    Partition.open("orders-" + number, settings, directory.create(id, LogSettings.DEFAULT), runtime));
        }
        var isr = List.of(new InSyncProposal.Member(1, brokerEpoch));
        requests.propose(List.of(
                new Proposal(partitions.get(number), new InSyncProposal(id, brokerEpoch, 1, partitionEpoch, isr))));
    }
}
