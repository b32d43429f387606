// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import io.varve.mirror.api.Answer;
import io.varve.mirror.api.SourceFailure;
import io.varve.mirror.api.SourceFailure.Reason;
import io.varve.record.Sizes;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.jspecify.annotations.Nullable;

/** The requests and responses on one socket, from its handshake until it closes. <i>Confined to the link's thread.</i> */
final class Session {
    static final long CONNECT_TIMEOUT_MILLIS = 10_000;

    /** A response times out if this passes without another {@link #PROGRESS_BYTES} of it, so a slow network works but a trickle holds no memory. */
    static final long RESPONSE_TIMEOUT_MILLIS = 20_000;

    private static final int PROGRESS_BYTES = 256 << 10;
    private static final int IN_FLIGHT_MAX = 32;
    private static final int THROTTLE_MILLIS_MAX = 60_000;

    /** A response other than Fetch up to this size is parsed at once, and is not charged to a pool. */
    private static final int UNCOUNTED_BYTES = 16 << 10;

    /** Such responses are charged at a multiple of their size, so that the node parses only one large response at a time. */
    private static final int PARSED_BYTES_PER_BYTE = 16;

    private final Connection.Shared shared;
    private final Endpoint endpoint;
    private final SourceConfig config;
    private final Wire wire;
    private final long number;
    private final Handshake handshake;
    private final Queue<InFlight<?, ?>> inFlight = new ArrayDeque<>();
    private int nextCorrelationId = 1;
    private boolean ready;
    private long deadlineMillis;
    private long bytesAtDeadline;
    private long throttledUntilMillis = Long.MIN_VALUE;
    private long expiresMillis = Long.MAX_VALUE;

    Session(Connection.Shared shared, Endpoint endpoint, SourceConfig config, Wire wire) {
        this.shared = shared;
        this.endpoint = endpoint;
        this.config = config;
        this.wire = wire;
        this.number = shared.sessionNumbers().getAsLong();
        this.handshake = new Handshake(endpoint, config.login(), shared.cluster());
        this.deadlineMillis = now() + CONNECT_TIMEOUT_MILLIS;
    }

    boolean isConnected() {
        return wire.isConnected();
    }

    boolean isReady() {
        return ready;
    }

    boolean isIdle() {
        return ready && inFlight.isEmpty();
    }

    boolean canSend() {
        return ready && inFlight.size() < IN_FLIGHT_MAX && now() >= throttledUntilMillis;
    }

    /** Returns whether the source file has changed, or the broker will soon end the SASL session. Such a session takes no further requests. */
    boolean isOutdated(SourceConfig current) {
        return !config.equals(current) || now() >= expiresMillis;
    }

    Versions versions() {
        return handshake.versions();
    }

    /** Returns when this session next needs attention without an event on its socket. */
    long dueMillis() {
        long timeout = isIdle() || wire.waitsForMemory() ? Long.MAX_VALUE : deadlineMillis;
        return throttledUntilMillis > now() ? Math.min(timeout, throttledUntilMillis) : timeout;
    }

    <R extends ApiMessage, T> void send(Request<R, T> request, Consumer<Answer<T>> done) {
        Request.Api<R> api = request.api();
        int version = versions().choose(api);
        if (version == Versions.NONE) {
            done.accept(Answer.failed(
                    Reason.UNSUPPORTED,
                    endpoint + " does not support " + api.key().name + " in versions " + api.oldest() + " to "
                            + api.newest()));
            return;
        }
        var header = new RequestHeader(api.key(), (short) version, config.clientId(), nextCorrelationId++);
        if (request.isFetch() && header.headerVersion() < 2) { // X1: that version has no tagged fields.
            request.body().unknownTaggedFields().clear();
        }
        try {
            wire.send(RequestUtils.serialize(header.data(), header.headerVersion(), request.body(), (short) version));
        } catch (RuntimeException e) {
            done.accept(Answer.failed(
                    Reason.UNSUPPORTED,
                    "a " + api.key().name + " request cannot be encoded (" + Failures.cause(e) + ")"));
            return;
        }
        inFlight.add(new InFlight<>(request, header, done));
        if (inFlight.size() == 1) {
            extendDeadline();
        }
    }

    /**
     * Connects and reads, as far as that is possible without blocking.
     *
     * @throws SourceException if the session has failed
     */
    void receive() {
        try {
            if (!wire.isOpen()) {
                wire.establish();
                if (wire.isOpen()) {
                    continueHandshake(Answer.of(new Handshake.Next(handshake.first())));
                }
            }
            boolean waited = wire.waitsForMemory();
            if (wire.isOpen() && wire.isReadable()) {
                for (var frame = wire.receive(inFlight.peek()); frame != null; frame = wire.receive(inFlight.peek())) {
                    inFlight.element().complete(frame);
                    extendDeadline();
                }
            }
            if (waited || wire.receivedBytes() - bytesAtDeadline >= PROGRESS_BYTES) {
                extendDeadline();
            }
        } catch (SourceException e) {
            throw e;
        } catch (IOException
                | RuntimeException
                        e) { // Kafka's TLS layer throws unchecked exceptions at a peer that breaks the protocol.
            throw broken(Failures.cause(e), ConnectionFailures.isTls(e));
        }
        if (!isIdle() && now() >= deadlineMillis) {
            throw broken("timed out", false);
        }
    }

    /** @throws SourceException if the session has failed */
    void flush() {
        try {
            if (wire.isOpen()) {
                wire.flush();
            }
        } catch (IOException | RuntimeException e) {
            throw broken(Failures.cause(e), ConnectionFailures.isTls(e));
        }
    }

    /** Closes the socket, and fails the requests in flight. Only the first of them can be at fault for an oversized response. */
    void close(SourceFailure failure) {
        wire.close();
        SourceFailure next = failure;
        for (var request = inFlight.poll(); ready && request != null; request = inFlight.poll()) {
            request.fail(next);
            next = collateral(failure);
        }
    }

    /** Returns the failure of the requests that only shared a connection with the one that failed. */
    private static SourceFailure collateral(SourceFailure failure) {
        return failure.reason() == Reason.OVERSIZED
                ? new SourceFailure(Reason.DISCONNECTED, failure.message())
                : failure;
    }

    private SourceException broken(String cause, boolean isTls) {
        if (!wire.isConnected()) {
            return ConnectionFailures.unreachable(endpoint, cause);
        }
        if (!ready && (isTls || !wire.isOpen())) {
            return ConnectionFailures.tls(endpoint, cause, isTls);
        }
        InFlight<?, ?> first = inFlight.peek();
        return ConnectionFailures.lost(endpoint, cause, ready || first == null ? null : first.header.apiKey(), config);
    }

    private void continueHandshake(Answer<Handshake.Next> answer) {
        if (!answer.isOk()) {
            throw new SourceException(answer.failure());
        }
        Request<?, Handshake.Next> next = answer.value().request();
        if (next != null) {
            send(next, this::continueHandshake);
            return;
        }
        ready = true;
        if (handshake.sessionMillis() > 0) {
            // The lower bound lets even a session that is about to expire carry its requests.
            expiresMillis = now() + Math.max(1_000, Math.min(handshake.sessionMillis(), Integer.MAX_VALUE) * 3 / 4);
        }
    }

    private void extendDeadline() {
        InFlight<?, ?> first = inFlight.peek();
        deadlineMillis = Math.max(now(), throttledUntilMillis)
                + RESPONSE_TIMEOUT_MILLIS
                + (first == null ? 0 : first.request.waitMillis());
        bytesAtDeadline = wire.receivedBytes();
    }

    private long now() {
        return shared.clockMillis().getAsLong();
    }

    private final class InFlight<R extends ApiMessage, T> implements Wire.Expected {
        final Request<R, T> request;
        final RequestHeader header;
        final Consumer<Answer<T>> done;

        InFlight(Request<R, T> request, RequestHeader header, Consumer<Answer<T>> done) {
            this.request = request;
            this.header = header;
            this.done = done;
        }

        @Override
        public int correlationId() {
            return header.correlationId();
        }

        // X25
        @Override
        public ResponsePool.@Nullable Claim admit(int bytes) {
            ResponsePool pool = request.isFetch() ? shared.fetchPool() : shared.controlPool();
            if (bytes > pool.capacityBytes()) {
                throw new SourceException(oversized(Sizes.of(bytes, pool.capacityBytes()) + ", but the limit is "
                        + Sizes.of(pool.capacityBytes(), bytes)));
            }
            if (request.isFetch()) {
                return pool.claim(bytes, shared.selector()::wakeup);
            }
            int charge = (int) Math.min(pool.capacityBytes(), (long) bytes * PARSED_BYTES_PER_BYTE);
            return bytes <= UNCOUNTED_BYTES ? null : pool.claim(charge, shared.selector()::wakeup);
        }

        void complete(Wire.Frame frame) {
            Answer<T> answer = read(frame);
            if (!request.isFetch() || !answer.isOk()) {
                frame.release().run();
            }
            if (answer.failedAs(Reason.MALFORMED) || answer.failedAs(Reason.WRONG_CLUSTER)) {
                throw new SourceException(answer.failure());
            }
            inFlight.remove();
            done.accept(answer);
        }

        void fail(SourceFailure failure) {
            done.accept(Answer.failed(failure));
        }

        private Answer<T> read(Wire.Frame frame) {
            ApiKeys key = header.apiKey();
            short version = header.apiVersion();
            long parsedByMillis = now() + RESPONSE_TIMEOUT_MILLIS;
            var in = new BoundedReader(frame.bytes(), request.fieldsMax(), () -> now() > parsedByMillis);
            try {
                new ResponseHeaderData().read(in, key.responseHeaderVersion(version));
                R data = request.api().response().get();
                data.read(in, version);
                // A broker stops reading from a connection that exceeds its quota, so an earlier request would only
                // time out.
                int throttle = Math.min(request.api().throttleMillis().applyAsInt(data), THROTTLE_MILLIS_MAX);
                throttledUntilMillis = Math.max(throttledUntilMillis, now() + throttle);
                return request.reader().apply(new Request.Response<>(data, version, endpoint, number, frame.release()));
            } catch (SourceException e) {
                return Answer.failed(e.failure());
            } catch (RuntimeException e) {
                if (in.reachedLimit()) {
                    return Answer.failed(oversized("more than the allowed " + request.fieldsMax() + " fields"));
                }
                return Answer.failed(
                        Reason.MALFORMED,
                        endpoint + " sent an invalid " + key.name + " response (" + Failures.cause(e)
                                + "): check the source and any proxy before it");
            }
        }

        private SourceFailure oversized(String size) {
            String remedy = request.isFetch()
                    ? "a batch on the source is too large for the node's memory and max.batch.bytes"
                    : "let the link's principal describe fewer topics and groups";
            String sent = endpoint + " sent a response to " + header.apiKey().name + " of " + size;
            // No response of a real broker's handshake is large, and the waiting calls are not at fault.
            return ready
                    ? new SourceFailure(Reason.OVERSIZED, sent + ": " + remedy)
                    : new SourceFailure(Reason.MALFORMED, sent + ": check that the port is a Kafka listener");
        }
    }
}
