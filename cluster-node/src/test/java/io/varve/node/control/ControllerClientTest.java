// SPDX-License-Identifier: Apache-2.0
package io.varve.node.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.loop.LoopThread;
import io.varve.metadata.ApplyReply;
import io.varve.metadata.MetadataRejection;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.CommandBody.AllocateProducerIds;
import io.varve.metadata.command.CommandBody.AlterPartition;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.image.CommandResult.ProducerIds;
import io.varve.metadata.image.RequestId;
import io.varve.metadata.runtime.TaskWatch;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ControllerClientTest {

    private static final MetadataCommand PLAIN = MetadataCommand.unfenced(new AllocateProducerIds(new BrokerRef(1, 1)));
    private static final MetadataCommand NAMED = PLAIN.once(new RequestId(new UUID(1, 1), 1));

    private final FakeMetadata metadata = new FakeMetadata();
    private final ScriptedVoters voters = new ScriptedVoters();
    private final List<ControllerClient> opened = new ArrayList<>();

    @AfterEach
    void close() {
        opened.forEach(ControllerClient::close);
    }

    @Test
    void shouldFollowAHintAndStayThere() throws Exception {
        voters.then(v -> notController(3)).then(v -> given(0));
        ControllerClient client = client(Duration.ofSeconds(10));

        get(client.execute(PLAIN));
        get(client.execute(PLAIN));

        assertThat(voters.asked).containsExactly(1, 3, 3);
    }

    @Test
    void shouldSendToTheControllerOfTheLatestImage() throws Exception {
        voters.then(v -> given(0));
        ControllerClient client = client(Duration.ofSeconds(10));
        metadata.controller(2, 7);

        get(client.execute(PLAIN));

        assertThat(voters.asked).containsExactly(2);
    }

    @Test
    void shouldCompleteOnlyWhenTheLocalImageHasTheCommand() throws Exception {
        voters.then(v -> given(2));
        CompletableFuture<ApplyReply> answer = client(Duration.ofSeconds(10)).execute(PLAIN);

        metadata.append();
        assertThat(answer).isNotDone();
        metadata.append();

        assertThat(get(answer).index()).isEqualTo(2);
    }

    @Test
    void shouldRetryACommandThatWasCertainlyNotApplied() throws Exception {
        voters.then(v -> new VoterAnswer.Unreachable<>(false, "nobody listens")).then(v -> given(0));

        get(client(Duration.ofSeconds(10)).execute(PLAIN));

        assertThat(voters.asked).containsExactly(1, 2);
    }

    @Test
    void shouldNotRepeatWhatMayHaveBeenApplied() {
        voters.then(v -> new VoterAnswer.Unreachable<>(true, "the stream broke"));

        assertThatThrownBy(() -> get(client(Duration.ofSeconds(10)).execute(PLAIN)))
                .hasCauseInstanceOf(MetadataRejection.class)
                .cause()
                .isInstanceOfSatisfying(
                        MetadataRejection.class, e -> assertThat(e.outcome()).isEqualTo(Outcome.OUTCOME_INDETERMINATE));
        assertThat(voters.asked).containsExactly(1);
    }

    @Test
    void shouldRetryACommandWithARequestId() throws Exception {
        voters.then(v -> new VoterAnswer.Unreachable<>(true, "the stream broke"))
                .then(v -> given(0));

        get(client(Duration.ofSeconds(10)).execute(NAMED));

        assertThat(voters.asked).containsExactly(1, 2);
    }

    @Test
    void shouldTimeOutWithoutAController() {
        voters.then(v -> notController(0));

        assertThatThrownBy(() -> get(client(Duration.ofMillis(100)).execute(NAMED)))
                .hasMessageContaining("QUORUM_UNAVAILABLE")
                .hasMessageContaining("100 ms");
        assertThat(voters.asked).contains(1, 2, 3);
    }

    @Test
    void shouldRepeatAtTheNewControllerWhatTheOldOneNeverAnswers() throws Exception {
        get(executeDuringTakeover(NAMED));

        assertThat(voters.asked).containsExactly(1, 3);
    }

    @Test
    void shouldRepeatAnIsrProposalAtTheNewController() throws Exception {
        get(executeDuringTakeover(MetadataCommand.unfenced(new AlterPartition(new BrokerRef(1, 1), List.of()))));

        assertThat(voters.asked).containsExactly(1, 3);
    }

    @Test
    void shouldReportAnUnknownOutcomeWhenTheOldControllerNeverAnswersWhatCannotBeRepeated() {
        assertThatThrownBy(() -> get(executeDuringTakeover(PLAIN)))
                .cause()
                .isInstanceOfSatisfying(
                        MetadataRejection.class, e -> assertThat(e.outcome()).isEqualTo(Outcome.OUTCOME_INDETERMINATE));
        assertThat(voters.asked).containsExactly(1);
    }

    private CompletableFuture<ApplyReply> executeDuringTakeover(MetadataCommand command) throws Exception {
        voters.then(v -> given(0)).silent.add(1);
        metadata.controller(1, 7);
        ControllerClient client = client(Duration.ofSeconds(10));
        CompletableFuture<ApplyReply> answer = client.execute(command);
        get(client.reached(0)); // The client's loop has sent the command by now.
        metadata.controller(3, 8);
        return answer;
    }

    private ControllerClient client(Duration timeout) {
        ControllerClient client =
                ControllerClient.start(LoopThread.factory(), voters, metadata, timeout, TaskWatch.NONE);
        opened.add(client);
        return client;
    }

    private static VoterAnswer<ApplyReply> given(long index) {
        return new VoterAnswer.Given<>(new ApplyReply(index, 1, new ProducerIds(0, 1)));
    }

    private static VoterAnswer<ApplyReply> notController(int hint) {
        return new VoterAnswer.Refused<>(
                MetadataRejection.notApplied(ErrorReason.ERROR_REASON_NOT_CONTROLLER, "not me"), hint);
    }

    private static <T> T get(CompletableFuture<T> future) throws Exception {
        return future.get(10, TimeUnit.SECONDS);
    }
}
