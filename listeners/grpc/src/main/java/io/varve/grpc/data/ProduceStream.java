// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.data;

import io.grpc.ServerCall;
import io.varve.broker.data.AppendOptions;
import io.varve.broker.data.AppendOrigin;
import io.varve.broker.data.Appender;
import io.varve.broker.data.DataPlane;
import io.varve.broker.data.PendingAppend;
import io.varve.grpc.call.CallContext;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Acks;
import io.varve.proto.v1.BatchResult;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import io.varve.proto.v1.ProduceResponse;
import io.varve.replication.AppendResult;
import io.varve.transport.ProduceBatch;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * One producer's stream. Batches go to the {@link Appender} as they arrive, and several results are sent in one message. The stream is read
 * only while the appender has room and the client reads its results. <i>Confined to the stream's event loop.</i>
 */
final class ProduceStream extends DataStream<ProduceBatch, ProduceResponse, ProduceStream.PendingBatch> {
    /** Messages that are requested at a time, because each request is a call into gRPC. */
    static final int GROUP = 8;

    static final int UNSENT_RESULTS_MAX = 1024;
    private static final int RESULTS_PER_MESSAGE = 512;

    private final Appender appender;
    private final Duration stallTimeout;
    private final Queue<PendingBatch> unsent = new ArrayDeque<>();
    private long nextNumber = 1;
    private int inFlight;
    private int requested; // from gRPC, and not yet arrived
    private int typicalBytes = 64 << 10; // a moving average of the batch size
    private long messagesSent;
    private boolean isStallCheckSet;

    ProduceStream(ServerCall<ProduceBatch, ProduceResponse> call, DataPlane plane) {
        super(call, plane, Outcome.OUTCOME_INDETERMINATE);
        this.appender =
                plane.appender(CallContext.caller(), AppendOrigin.GRPC_STREAM, () -> mailbox.later(this::drain));
        this.stallTimeout = plane.limits().stallTimeout();
    }

    @Override
    public void onMessage(ProduceBatch batch) {
        requested--;
        if (isEnded) {
            batch.release();
        } else if (batch.number() != nextNumber) {
            batch.release();
            String problem = "received batch number " + batch.number() + ", expected " + nextNumber;
            appender.countRefusal(ErrorReasons.error(ErrorReason.ERROR_REASON_INVALID_REQUEST, problem));
            fail(ErrorReason.ERROR_REASON_INVALID_REQUEST, problem, "number the batches of a stream 1, 2, 3, ...");
        } else {
            nextNumber++;
            inFlight++;
            typicalBytes = Math.max(1, typicalBytes + (batch.batch().readableBytes() - typicalBytes) / 4);
            AppendOptions options =
                    AppendOptions.DEFAULT.inTransaction(batch.terms().transactionalId(), true);
            appender.append(appender.topic("", batch.topicId()), batch, options, new PendingBatch(batch));
            requestMore();
        }
    }

    @Override
    void drain() {
        for (PendingBatch done = mailbox.poll(); done != null; done = mailbox.poll()) {
            inFlight--;
            if (!isEnded && (done.error != null || !done.isSilent)) {
                unsent.add(done);
            }
        }
        while (!unsent.isEmpty() && call.isReady()) {
            ProduceResponse.Builder message = ProduceResponse.newBuilder();
            for (int i = 0; i < RESULTS_PER_MESSAGE && !unsent.isEmpty(); i++) {
                message.addResults(unsent.remove().toMessage());
            }
            call.sendMessage(message.setThrottleMs(appender.throttleMillis()).build());
            messagesSent++;
        }
        watchForStall();
        requestMore();
        if (inFlight == 0 && unsent.isEmpty()) {
            finishIfHalfClosed();
        }
    }

    private void requestMore() {
        if (isEnded || isHalfClosed || requested > GROUP / 2 || unsent.size() >= UNSENT_RESULTS_MAX) {
            return;
        }
        long room = appender.roomBytes();
        int wanted = room == 0 ? 0 : (int) Math.max(1, Math.min(GROUP, room / typicalBytes));
        if (wanted > 0 && requested <= wanted / 2) {
            int more = wanted - requested;
            requested = wanted;
            call.request(more);
        }
    }

    private void watchForStall() {
        if (unsent.isEmpty() || isStallCheckSet) {
            return;
        }
        isStallCheckSet = true;
        long sentBefore = messagesSent;
        Runnable check = () -> {
            isStallCheckSet = false;
            if (messagesSent == sentBefore) {
                fail(
                        ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED,
                        unsent.size() + " results were not read for " + stallTimeout.toSeconds() + " s",
                        "read the results of a produce stream as they arrive");
            }
            watchForStall();
        };
        mailbox.schedule(check, stallTimeout.toNanos());
    }

    @Override
    void release() {
        unsent.clear();
        appender.close();
    }

    /** The thread that completes the batch sets its result, and then leaves it in the mailbox. */
    final class PendingBatch extends PendingAppend {
        private final long number;
        private final boolean isSilent; // With acks=0 only a failure is reported.
        private AppendResult.@Nullable Appended appended;
        private @Nullable Error error;

        PendingBatch(ProduceBatch batch) {
            this.number = batch.number();
            this.isSilent = batch.acks() == Acks.ACKS_NONE;
        }

        @Override
        protected void onAppended(AppendResult.Appended result) {
            appended = result;
            mailbox.leave(this);
        }

        @Override
        protected void onFailed(Error why) {
            error = why;
            mailbox.leave(this);
        }

        BatchResult toMessage() {
            BatchResult.Builder message = BatchResult.newBuilder().setNumber(number);
            if (appended == null) {
                return message.setError(error).build();
            }
            return message.setBaseOffset(appended.baseOffset())
                    .setLogAppendTimeMs(appended.logAppendTimeMillis())
                    .setLogStartOffset(appended.logStartOffset())
                    .build();
        }
    }
}
