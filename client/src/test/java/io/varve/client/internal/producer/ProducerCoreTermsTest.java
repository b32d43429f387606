// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.producer;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.record.KeyCondition;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Batches in transactions, and batches with a condition. */
class ProducerCoreTermsTest {
    private static final long SECOND = 1_000_000_000;
    private static final long NEVER = Long.MAX_VALUE;
    private static final CoreSettings SETTINGS = new CoreSettings(true, true, 5, 30 * SECOND, 10 * SECOND, SECOND);

    private final RecordingPort port = new RecordingPort();
    private ProducerCore core;
    private long now = 1;

    private void start(boolean transactional) {
        core = transactional ? ProducerCore.transactional(SETTINGS, port) : new ProducerCore(SETTINGS, port);
        topic(1);
        core.nodeReady(1, now);
        if (transactional) {
            core.beginTransaction(7, (short) 0, now);
        } else {
            core.producerId(7, (short) 0, now);
        }
    }

    private void topic(int id) {
        TopicView.Leader leader = new TopicView.Leader(1, 1);
        core.metadata(new TopicView("t", new UUID(0, id), null, List.of(leader, leader), 1 << 20), now);
    }

    private Batch batch(int partition, long expectedEndOffset) {
        Batch batch = new Batch("batch", 2, now + 30 * SECOND, expectedEndOffset);
        core.collected("t", partition, List.of(batch), NEVER, NEVER, now);
        return batch;
    }

    private Batch batch(int partition) {
        return batch(partition, Batch.UNCONDITIONAL);
    }

    private void refuse(int attempt, String reason) {
        core.refused(
                port.sent.get(attempt),
                new ErrorDetails(ErrorCode.ABORTED, reason, reason, "", false, Outcome.NOT_APPLIED, Map.of(), null),
                now);
    }

    private void loseAndRetry(int attempt) {
        core.refused(
                port.sent.get(attempt),
                new ErrorDetails(
                        ErrorCode.UNAVAILABLE,
                        "REQUEST_TIMED_OUT",
                        "",
                        "",
                        true,
                        Outcome.INDETERMINATE,
                        Map.of(),
                        null),
                now);
        now += SECOND;
        core.tick(now);
    }

    @Test
    void shouldStartAForgottenTopicInAHigherEpochOrUnderANewId() {
        start(false);
        core.producerId(7, (short) (Short.MAX_VALUE - 1), now);
        batch(0);
        assertThat(core.mayForget("t")).isFalse();

        storeAndForget(0);
        assertThat(identity(batch(0))).isEqualTo(Short.MAX_VALUE + ":0");

        storeAndForget(1);
        Batch last = batch(0);
        assertThat(port.log).contains("allocate");
        core.producerId(8, (short) 0, now);
        assertThat(last.producerId() + " " + identity(last)).isEqualTo("8 0:0");
    }

    private void storeAndForget(int attempt) {
        core.stored(port.sent.get(attempt), 0, -1, now);
        assertThat(core.mayForget("t")).isTrue();
        core.forget(Set.of("t"));
        topic(1);
    }

    @Test
    void shouldKeepATopicUntilItsTransactionEnds() {
        start(true);
        batch(0);
        core.stored(port.sent.get(0), 0, -1, now);
        assertThat(core.mayForget("t")).isFalse();

        core.endTransaction(now);
        core.beginTransaction(7, (short) 1, now);
        assertThat(core.mayForget("t")).isTrue();
        core.forget(Set.of("t"));
        topic(1);
        assertThat(identity(batch(0))).isEqualTo("1:0");
    }

    private static String identity(Batch batch) {
        return batch.producerEpoch() + ":" + batch.sequence();
    }

    @Test
    void shouldRestartSequencesInEachTransactionAndSendNothingBetweenThem() {
        start(true);
        batch(0);
        core.stored(port.sent.get(0), 0, -1, now);
        core.endTransaction(now);
        Batch next = batch(0);
        assertThat(port.sent).hasSize(1);

        core.beginTransaction(7, (short) 1, now);

        assertThat(identity(next)).isEqualTo("1:0");
        assertThat(port.log).doesNotContain("allocate");
    }

    @Test
    void shouldSendAnOpenBatchBehindOneInFlightWhenTheTransactionCommits() {
        start(true);
        batch(0);
        port.open.add(new Batch("open", 1, now + 30 * SECOND));
        core.collected("t", 0, List.of(), now + SECOND, now + 30 * SECOND, now);

        core.flushTransaction(now);

        assertThat(port.sent).hasSize(2);
    }

    @Test
    void shouldFailTheWholeTransactionInsteadOfRaisingItsEpochAndIgnoreLateResponses() {
        start(true);
        Batch refused = batch(0);
        Batch inFlight = batch(1);
        refuse(0, "OUT_OF_ORDER_SEQUENCE_NUMBER");
        Batch late = batch(0);
        String cause = "another write of the record's transaction failed: OUT_OF_ORDER_SEQUENCE_NUMBER";
        assertThat(port.reported)
                .containsExactly(
                        "failed NOT_APPLIED OUT_OF_ORDER_SEQUENCE_NUMBER",
                        "failed INDETERMINATE " + cause,
                        "failed NOT_APPLIED " + cause);
        assertThat(port.released).containsExactly(refused, late);

        core.beginTransaction(7, (short) 1, now);
        refuse(1, "INVALID_PRODUCER_EPOCH");

        assertThat(identity(batch(1))).isEqualTo("1:0");
        assertThat(port.reported).hasSize(3);
        assertThat(port.released).contains(inFlight);
    }

    @Test
    void shouldFailATransactionOnlyIfItHasWrittenToARecreatedTopic() {
        start(true);
        batch(0);
        core.stored(port.sent.get(0), 0, -1, now);
        core.beginTransaction(7, (short) 1, now);
        topic(2);
        batch(0);
        core.stored(port.sent.get(1), 0, -1, now);
        topic(3);
        batch(0);

        assertThat(port.reported).hasSize(3).last().asString().contains("was deleted and recreated");
    }

    @Test
    void shouldSendAConditionalBatchAloneAndReuseItsSequenceAfterAMismatch() {
        start(false);
        batch(0);
        Batch conditional = batch(0, 2);
        Batch behind = batch(0);
        assertThat(port.sent).hasSize(1);
        core.stored(port.sent.get(0), 0, -1, now);
        assertThat(port.sent).hasSize(2);
        loseAndRetry(1);

        refuse(2, "OFFSET_MISMATCH");

        assertThat(port.reported).containsExactly("stored 0", "failed NOT_APPLIED OFFSET_MISMATCH");
        assertThat(identity(behind)).isEqualTo("0:2").isEqualTo(identity(conditional));
    }

    @Test
    void shouldCallAConditionBeyondTheEndFinalOnlyAtTheFirstAttempt() {
        start(false);
        batch(0, 9);
        refuse(0, "OFFSET_OUT_OF_RANGE");
        assertThat(identity(batch(0, 9))).isEqualTo("0:0");
        loseAndRetry(1);

        refuse(2, "OFFSET_OUT_OF_RANGE");

        assertThat(port.reported)
                .containsExactly("failed NOT_APPLIED OFFSET_OUT_OF_RANGE", "failed INDETERMINATE OFFSET_OUT_OF_RANGE");
        assertThat(identity(batch(0))).isEqualTo("1:0");
    }

    /** Returns the attempt for the appends that were collected while the first one was in flight. */
    private SendAttempt joined(int... keys) {
        start(false);
        for (int key : keys) {
            Batch batch = new Batch("key " + key, 2, now + 30 * SECOND, KeyCondition.AS_END_OFFSET).withKey(key);
            core.collected("t", 0, List.of(batch), NEVER, NEVER, now);
        }
        core.stored(port.sent.get(0), 0, -1, now);
        return port.sent.get(1);
    }

    @Test
    void shouldSendTheOtherKeysAgainUnderTheSameSequenceAndWithoutNewcomers() {
        SendAttempt attempt = joined(1, 2, 3, 4);
        core.collected(
                "t",
                0,
                List.of(new Batch("late", 2, now + 30 * SECOND, KeyCondition.AS_END_OFFSET).withKey(5)),
                NEVER,
                NEVER,
                now);

        core.refused(
                attempt,
                new ErrorDetails(
                        ErrorCode.ABORTED,
                        "KEY_CONFLICT",
                        "conflict",
                        "",
                        false,
                        Outcome.NOT_APPLIED,
                        Map.of("conflicts", "2"),
                        null),
                now);
        Batch again = port.sent.get(2).batch();
        core.stored(port.sent.get(2), 10, -1, now);

        assertThat(again.parts()).extracting(Batch::content).containsExactly("key 2", "key 4");
        assertThat(again.sequence()).isEqualTo(2);
        assertThat(port.sent.get(3).batch().sequence()).isEqualTo(6);
        assertThat(port.reported).containsExactly("stored 0", "failed NOT_APPLIED conflict", "stored 10", "stored 12");
        assertThat(port.released).hasSize(4).doesNotHaveDuplicates();
    }

    @Test
    void shouldNotJoinTwoAppendsOfOneKey() {
        assertThat(joined(1, 2, 3, 2).batch().parts())
                .extracting(Batch::content)
                .containsExactly("key 2", "key 3");
    }

    @Test
    void shouldFindAnInvalidAppendBySendingEachAlone() {
        joined(1, 2, 3);

        refuse(1, "INVALID_RECORD");
        refuse(2, "INVALID_RECORD");
        core.stored(port.sent.get(3), 2, -1, now);

        assertThat(port.sent.get(3).batch().sequence()).isEqualTo(2);
        assertThat(port.reported).containsExactly("stored 0", "failed NOT_APPLIED INVALID_RECORD", "stored 2");
    }
}
