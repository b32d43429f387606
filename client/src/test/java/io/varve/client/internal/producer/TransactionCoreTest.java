// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.producer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.proto.v1.EndCause;
import io.varve.proto.v1.TransactionDescription;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class TransactionCoreTest implements TransactionPort {
    private static final long TIMEOUT = 30_000_000_000L;
    private static final ErrorDetails LOST = error("NETWORK_EXCEPTION", true, Outcome.INDETERMINATE);

    private final List<String> log = new ArrayList<>();
    private final TransactionCore core = new TransactionCore("billing", TIMEOUT, this);
    private @Nullable ErrorDetails result;

    @Override
    public void init(long producerId, short epoch) {
        log.add("init " + producerId + "/" + epoch);
    }

    @Override
    public void end(int node, long producerId, short epoch, boolean commit) {
        log.add((commit ? "commit " : "abort ") + producerId + "/" + epoch + " at " + node);
    }

    @Override
    public void retryAfter(long nanos) {
        log.add("pause");
    }

    @Override
    public void beginWrites(long producerId, short epoch) {
        log.add("write as " + producerId + "/" + epoch);
    }

    @Override
    public void flushWrites() {
        log.add("flush");
    }

    @Override
    public void abandonWrites(ErrorDetails error) {
        log.add("abandon");
    }

    @Override
    public void endWrites() {}

    @Override
    public void finished(@Nullable ErrorDetails error) {
        result = error;
        log.add(error == null ? "ok" : error.reason() + " " + error.outcome());
    }

    private static ErrorDetails error(String reason, boolean retriable, Outcome outcome) {
        return new ErrorDetails(ErrorCode.UNAVAILABLE, reason, reason, "", retriable, outcome, Map.of(), null);
    }

    private static ErrorDetails refusal(String reason) {
        return error(reason, false, Outcome.NOT_APPLIED);
    }

    private void expect(String... effects) {
        assertThat(log).containsExactly(effects);
        log.clear();
    }

    /** Returns a transaction of producer 7 in epoch 0, whose coordinator is node 2. */
    private TransactionCore.Handle open() {
        assertThat(core.begin(0)).isNull();
        core.answered(7, (short) 0, 2);
        TransactionCore.Handle transaction = core.begin(0);
        expect("init -1/0", "ok", "write as 7/0");
        return transaction;
    }

    private TransactionCore.Handle committing() {
        TransactionCore.Handle transaction = open();
        core.write(transaction);
        core.written(transaction, null, 0);
        core.commit(transaction, 0);
        expect("commit 7/0 at 2");
        return transaction;
    }

    private TransactionCore.Handle inDoubt() {
        TransactionCore.Handle transaction = committing();
        core.failed(LOST, 0);
        core.retry();
        core.failed(LOST, TIMEOUT);
        expect("pause", "commit 7/0 at 0", "NETWORK_EXCEPTION INDETERMINATE");
        return transaction;
    }

    @Test
    void shouldCommitOnlyAfterEveryWriteAndTakeTheNextIdentityFromTheResponse() {
        TransactionCore.Handle transaction = open();
        core.write(transaction);
        core.write(transaction);
        core.commit(transaction, 0);
        core.written(transaction, null, 0);
        expect("flush");
        assertThatThrownBy(() -> core.write(transaction)).hasMessageContaining("no more writes after commit");

        core.written(transaction, null, 0);
        core.answered(8, (short) 0, 3);
        core.begin(0);

        expect("commit 7/0 at 2", "ok", "write as 8/0");
    }

    @Test
    void shouldEndAnEmptyTransactionWithoutARequest() {
        core.commit(open(), 0);
        core.begin(0);
        expect("ok", "write as 7/0");
    }

    @Test
    void shouldAllowOnlyAnAbortAfterAWriteWithAnUnknownOutcome() {
        TransactionCore.Handle transaction = open();
        core.write(transaction);
        core.write(transaction);
        core.commit(transaction, 0);
        core.written(transaction, LOST, 0);
        core.commit(transaction, 0);
        expect("flush", "NETWORK_EXCEPTION NOT_APPLIED", "NETWORK_EXCEPTION NOT_APPLIED");
        assertThat(result.message()).startsWith("the transaction of billing cannot commit");
        assertThat(core.write(transaction)).isNotNull();

        core.close(transaction, 0);
        expect("abandon");
        core.written(transaction, LOST, 0);
        expect("abort 7/0 at 2");
    }

    @Test
    void shouldAllowOnlyACommitAfterACommitWithAnUnknownOutcome() {
        TransactionCore.Handle transaction = inDoubt();
        assertThatThrownBy(() -> core.abort(transaction, 0)).hasMessageContaining("call commit again");
        assertThatThrownBy(() -> core.begin(0)).hasMessageContaining("call commit again");

        core.commit(transaction, 0);
        core.answered(7, (short) 1, 3);

        expect("commit 7/0 at 0", "ok");
    }

    @Test
    void shouldRepeatAClosedCommitWithAnUnknownOutcomeBeforeTheNextTransaction() {
        core.close(inDoubt(), 0);
        assertThat(core.begin(0)).isNull();
        core.answered(7, (short) 1, 3);
        core.begin(0);
        expect("ok", "commit 7/0 at 0", "ok", "write as 7/1");
    }

    @Test
    void shouldNotTakeADenialForProofThatAnEarlierAttemptFailed() {
        core.commit(inDoubt(), 0);
        core.failed(refusal("TRANSACTIONAL_ID_AUTHORIZATION_FAILED"), 0);
        expect("commit 7/0 at 0", "TRANSACTIONAL_ID_AUTHORIZATION_FAILED INDETERMINATE");
    }

    @Test
    void shouldRecoverFromATimeoutByAborting() {
        TransactionCore.Handle transaction = inDoubt();
        core.commit(transaction, 0);
        core.failed(refusal("TRANSACTION_ABORTABLE"), 0);
        core.abort(transaction, 0);
        core.answered(7, (short) 1, 2);
        core.begin(0);
        expect("commit 7/0 at 0", "TRANSACTION_ABORTABLE NOT_APPLIED", "abort 7/0 at 0", "ok", "write as 7/1");
    }

    @Test
    void shouldInitializeAnExpiredIdUnderItsOldIdentitySoThatNoSuccessorIsFenced() {
        TransactionCore.Handle transaction = open();
        core.write(transaction);
        core.written(transaction, refusal("INVALID_PRODUCER_ID_MAPPING"), 0);
        core.abort(transaction, 0);
        core.failed(refusal("INVALID_PRODUCER_ID_MAPPING"), 0);
        core.begin(0);
        expect("abort 7/0 at 2", "ok", "init 7/0");
    }

    @Test
    void shouldStayFencedAndKnowThatItsOnlyAttemptDidNotCommit() {
        TransactionCore.Handle transaction = committing();
        core.failed(error("PRODUCER_FENCED", false, Outcome.INDETERMINATE), 0);
        core.close(transaction, 0);
        assertThat(core.begin(0)).isNull();
        expect("PRODUCER_FENCED NOT_APPLIED", "ok", "PRODUCER_FENCED NOT_APPLIED");
    }

    @Test
    void shouldNotCallAFencedRetryAborted() {
        TransactionCore.Handle transaction = inDoubt();
        core.commit(transaction, 0);
        core.failed(error("PRODUCER_FENCED", false, Outcome.INDETERMINATE), 0);
        core.commit(transaction, 0);
        expect("commit 7/0 at 0", "PRODUCER_FENCED INDETERMINATE", "PRODUCER_FENCED INDETERMINATE");
    }

    @Test
    void shouldReportACommitInFlightAsIndeterminateWhenTheProducerCloses() {
        committing();
        core.shutDown(refusal("CLOSED"));
        core.answered(7, (short) 1, 2);
        expect("CLOSED INDETERMINATE");
    }

    @Test
    void shouldNameTheCauseOfAStaleEpoch() {
        assertThat(cause(5, EndCause.END_CAUSE_TIMEOUT).message()).endsWith("longer than its timeout of 900 ms");
        assertThat(cause(5, EndCause.END_CAUSE_OPERATOR).message()).endsWith("by an operator");
        assertThat(cause(5, EndCause.END_CAUSE_FENCED).reason()).isEqualTo("PRODUCER_FENCED");
        assertThat(cause(6, EndCause.END_CAUSE_TIMEOUT).reason()).isEqualTo("PRODUCER_FENCED");
        assertThat(TransactionErrors.staleEpoch("billing", 7, (short) 4, null).reason())
                .isEqualTo("TRANSACTION_ABORTABLE");
    }

    private static ErrorDetails cause(int epoch, EndCause cause) {
        return TransactionErrors.staleEpoch(
                "billing",
                7,
                (short) 4,
                TransactionDescription.newBuilder()
                        .setProducerId(7)
                        .setProducerEpoch(epoch)
                        .setTimeoutMs(900)
                        .setEndCause(cause)
                        .build());
    }
}
