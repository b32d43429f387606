// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import io.varve.broker.data.FetchSessionMemory;
import io.varve.broker.data.ReadSession;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.KafkaConnection;
import io.varve.metadata.access.ClientPrincipal;
import io.varve.replication.ReadIsolation;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchMetadata;
import org.jspecify.annotations.Nullable;

/**
 * The fetches of one connection. One request is open at a time, and it waits for records, for its timeout or for an error.
 *
 * <p>A connection has at most one session (KIP-227), in which the {@link FetchSet} keeps its members between requests. The session ends with
 * the connection, with a full fetch, when another principal uses it, or when it is evicted. A client then starts again with a full fetch.
 *
 * <p><i>Confined to the connection's event loop.</i>
 */
final class FetchSession implements KafkaConnection.State {
    /** How long read-ahead is kept for a client that does not ask for it. */
    private static final long UNUSED_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** How long a request waits for the readers that it has opened. A cold partition delays the others by at most this, and only once. */
    private static final long NEW_READERS_MILLIS = 100;

    private static final long SWEEP_MILLIS = 1_000;
    private static final short FIRST_VERSION_WITH_TOPIC_IDS = 13;
    private static final int NO_SESSION = FetchMetadata.INVALID_SESSION_ID;

    private final KafkaConnection connection;
    private final ReadSession reads;
    private final FetchSessionMemory memory;
    private final LeaderHints hints;
    private final FetchSet partitions;
    private @Nullable Call open;
    private Future<?> timeout = CompletableFuture.completedFuture(null);
    private Future<?> newReadersTimeout = timeout;
    private long respondedNanos;
    private boolean isTimeUp;
    private boolean isSweepSet;

    private int id = NO_SESSION;
    private int nextEpoch;
    private @Nullable ClientPrincipal owner;
    private boolean usesTopicIds;
    private long chargedBytes;

    FetchSession(KafkaConnection connection, LeaderHints hints) {
        this.connection = connection;
        this.reads = connection.reads();
        this.memory = reads.fetchSessions();
        this.hints = hints;
        this.partitions = new FetchSet(connection, hints.image(), this::respondIfReady);
    }

    void fetch(Call call, FetchRequestData request) {
        ReadIsolation isolation = IsolationLevels.of(request.isolationLevel());
        reads.identify(call.caller());
        int epoch = request.sessionEpoch();
        boolean isIncremental = epoch != FetchMetadata.INITIAL_EPOCH && epoch != FetchMetadata.FINAL_EPOCH;
        if (isIncremental) {
            Errors error = continueSession(call, request);
            if (error != Errors.NONE) {
                call.answer(new FetchResponseData().setErrorCode(error.code()));
                return;
            }
        } else {
            replaceSession(call, request);
        }
        partitions.begin(request, isolation, isIncremental);
        open = call;
        isTimeUp = request.maxWaitMs() <= 0 || request.minBytes() <= 0;
        scheduleSweep();
        respondIfReady();
        if (open == call && !isTimeUp) {
            timeout = connection.network().schedule(this::timeUp, request.maxWaitMs());
        }
        if (open == call && partitions.awaitsNewReaders()) {
            newReadersTimeout = connection.network().schedule(this::newReadersTimeUp, NEW_READERS_MILLIS);
        } else {
            partitions.stopAwaitingNewReaders();
        }
    }

    /** A full fetch is served whatever its session id, and without a session if there is no memory for one. */
    private void replaceSession(Call call, FetchRequestData request) {
        endSession(false);
        partitions.add(request.topics());
        long bytes = partitions.memberBytes();
        if (request.sessionEpoch() == FetchMetadata.INITIAL_EPOCH && bytes > 0 && memory.open(bytes)) {
            id = ThreadLocalRandom.current().nextInt(1, Integer.MAX_VALUE);
            nextEpoch = 1;
            owner = call.caller().who();
            usesTopicIds = call.version() >= FIRST_VERSION_WITH_TOPIC_IDS;
            chargedBytes = bytes;
        }
    }

    private Errors continueSession(Call call, FetchRequestData request) {
        if (!call.caller().who().equals(owner)) {
            endSession(false);
        }
        if (id == NO_SESSION || id != request.sessionId()) {
            return Errors.FETCH_SESSION_ID_NOT_FOUND;
        }
        if (request.sessionEpoch() != nextEpoch) {
            return Errors.INVALID_FETCH_SESSION_EPOCH;
        }
        if (usesTopicIds != (call.version() >= FIRST_VERSION_WITH_TOPIC_IDS)) {
            return Errors.FETCH_SESSION_TOPIC_ID_ERROR;
        }
        nextEpoch = FetchMetadata.nextEpoch(nextEpoch);
        partitions.add(request.topics());
        partitions.forget(request.forgottenTopicsData());
        long bytes = partitions.memberBytes();
        if (bytes == 0) {
            endSession(false);
        } else if (memory.resize(bytes - chargedBytes)) {
            chargedBytes = bytes;
        } else {
            endSession(true);
            return Errors.FETCH_SESSION_ID_NOT_FOUND;
        }
        return Errors.NONE;
    }

    private void endSession(boolean isEvicted) {
        if (id != NO_SESSION) {
            id = NO_SESSION;
            memory.close(chargedBytes, isEvicted);
        }
        partitions.forgetAll();
    }

    private void timeUp() {
        isTimeUp = true;
        respondIfReady();
    }

    private void newReadersTimeUp() {
        partitions.stopAwaitingNewReaders();
        respondIfReady();
    }

    private void respondIfReady() {
        Call call = open;
        if (call == null || !partitions.isReady(isTimeUp)) {
            return;
        }
        endRequest();
        FetchResponseData response = partitions.respond(call.version(), hints);
        respondedNanos = System.nanoTime();
        if (id == NO_SESSION) {
            partitions.forgetAll();
        }
        call.answer(response.setSessionId(id).setThrottleTimeMs(reads.throttleMillis()));
    }

    /** Cancels the timers too: a busy client would otherwise pile up timers for its whole maximum wait. */
    private void endRequest() {
        open = null;
        timeout.cancel(false);
        newReadersTimeout.cancel(false);
    }

    private void scheduleSweep() {
        if (!isSweepSet && !partitions.isEmpty()) {
            isSweepSet = true;
            connection.schedule(this::sweep, SWEEP_MILLIS);
        }
    }

    private void sweep() {
        isSweepSet = false;
        long keepNanos = reads.isFull() ? TimeUnit.MILLISECONDS.toNanos(SWEEP_MILLIS) : UNUSED_NANOS;
        if (open == null && id != NO_SESSION) {
            long idleNanos = System.nanoTime() - respondedNanos;
            if (idleNanos >= reads.stallTimeout().toNanos() || !memory.resize(0)) {
                endSession(true);
                keepNanos = 0;
            } else if (idleNanos >= keepNanos) {
                partitions.dropReadAhead();
            }
        }
        partitions.dropFormer(keepNanos);
        respondIfReady();
        scheduleSweep();
    }

    @Override
    public void close() {
        endRequest();
        endSession(false);
        partitions.dropFormer(0);
    }
}
