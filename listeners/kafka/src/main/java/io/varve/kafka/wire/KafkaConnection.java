// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.wire;

import io.netty.buffer.ByteBuf;
import io.varve.broker.clients.ClientConnection;
import io.varve.broker.data.AppendOrigin;
import io.varve.broker.data.Appender;
import io.varve.broker.data.DataPlane;
import io.varve.broker.data.ReadSession;
import io.varve.broker.error.BrokerException;
import io.varve.broker.listener.CallObserver;
import io.varve.broker.listener.ListenerPolicy;
import io.varve.broker.security.Authentication;
import io.varve.broker.security.Caller;
import io.varve.record.Sizes;
import io.varve.transport.FrameConnection;
import io.varve.transport.FrameHandler;
import io.varve.transport.FrameHandler.Admission;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.SaslAuthenticateRequest;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One client's connection. As in Kafka, requests begin one after the other and are answered in their order; only a Produce does not wait
 * for an earlier Produce. A frame is read only when its request can begin, so the connection queues no requests.
 *
 * <p><i>Confined to its event loop</i>, except where a method says otherwise.
 */
public final class KafkaConnection implements FrameHandler {
    private static final Logger LOG = LoggerFactory.getLogger(KafkaConnection.class);

    private static final String[] METHODS =
            Arrays.stream(ApiKeys.values()).map(key -> "kafka/" + key.name).toArray(String[]::new);
    private static final int IN_FLIGHT_MAX = 64;

    /** Some versions of librdkafka send a few bytes after a request, which Kafka ignores. */
    private static final int TRAILING_BYTES_MAX = 1 << 10;

    private static final int UNAUTHENTICATED_BYTES_MAX = 16 << 10;
    private static final long IDLE_MILLIS = TimeUnit.MINUTES.toMillis(10);

    /** State that a request handler keeps on the connection between requests, such as a fetch session. */
    public interface State {
        /** Called on the event loop when the connection has been closed. */
        void close();
    }

    private final FrameConnection connection;
    private final Apis apis;
    private final DataPlane data;
    private final RefusedPartitions refused;
    private final CallObserver traffic;
    private final Login login;
    private final ClientConnection listing;
    private final Deque<Call> calls = new ArrayDeque<>(); // in flight
    private final Map<Class<?>, State> states = new HashMap<>(2);
    private @Nullable Appender appender;
    private @Nullable ReadSession reads;
    private Future<?> idleCheck;
    private long lastNanos = System.nanoTime();
    private boolean isReserved; // The frame that is being read is charged to the produce budget.
    private long reservedNanos;
    private boolean isReservationCheckSet;
    private long dataRequests;
    private int mutes; // the number of throttle delays in effect
    private boolean isDispatching; // A response may arrive while its request is still being dispatched.
    private String software = "";
    private boolean isClosed;

    public KafkaConnection(
            FrameConnection connection,
            Apis apis,
            ListenerPolicy policy,
            Authentication authentication,
            DataPlane data,
            RefusedPartitions refused,
            CallObserver traffic) {
        this.connection = connection;
        this.apis = apis;
        this.data = data;
        this.refused = refused;
        this.traffic = traffic;
        this.login = new Login(policy, authentication, connection);
        this.listing = authentication.clients().open("kafka");
        this.idleCheck = connection.schedule(this::closeIfIdle, IDLE_MILLIS);
    }

    /** Registers the handlers of SaslHandshake and SaslAuthenticate. */
    public static void serveLogin(Apis apis) {
        apis.<SaslHandshakeRequestData>serve(
                        ApiKeys.SASL_HANDSHAKE,
                        0,
                        1,
                        (call, request) -> call.connection().login.handshake(call, request))
                .<SaslAuthenticateRequestData>serve(
                        ApiKeys.SASL_AUTHENTICATE,
                        0,
                        2,
                        (call, request) -> call.connection().login.authenticate(call, request));
    }

    // ---- for handlers

    /** Runs an event on the event loop. Any thread may call it. */
    public void execute(Runnable event) {
        connection.execute(event);
    }

    public void schedule(Runnable event, long millis) {
        connection.schedule(event, millis);
    }

    public FrameConnection network() {
        return connection;
    }

    /** Returns the listener's record of refusals while the node's roles may have moved without its knowledge (P69), or null. Any thread. */
    public @Nullable RefusedPartitions refusedPartitions() {
        return data.progress().superseded() ? refused : null;
    }

    /** Closes the connection after this time, unless the client produces or fetches meanwhile. */
    public void closeUnlessUsed(long millis) {
        long before = dataRequests;
        Runnable check = () -> {
            if (dataRequests == before) {
                connection.close();
            }
        };
        connection.schedule(check, millis);
    }

    Login login() {
        return login;
    }

    /** Returns the caller of one request. A client is listed from its first request after the login, so that it does not also appear as anonymous. */
    Caller caller(ApiKeys key, String clientId, Duration timeout) {
        Caller caller = login.caller().during(key.name, clientId, timeout);
        return Login.precedesLogin(key) ? caller : caller.listedIn(listing, software);
    }

    void setSoftware(String name, String version) {
        software = name.isEmpty() ? "" : name + "/" + version;
    }

    /** Returns whether the client has named its library in ApiVersions, as Java's and librdkafka do, and KafkaJS does not. */
    public boolean hasNamedSoftware() {
        return !software.isEmpty();
    }

    public Appender appender() {
        if (appender == null) {
            appender = data.appender(login.caller(), AppendOrigin.KAFKA, () -> connection.enqueue(connection::resume));
        }
        return appender;
    }

    public ReadSession reads() {
        if (reads == null) {
            reads = data.reads(login.caller(), (why, othersWait) -> connection.refuse(why.getMessage()));
        }
        return reads;
    }

    /** Returns the connection's one object of this class, which the first call creates. */
    public <S extends State> S state(Class<S> kind, Supplier<S> first) {
        return kind.cast(states.computeIfAbsent(kind, unused -> first.get()));
    }

    // ---- requests

    /** Limits the frame size until the client has authenticated, because a parsed request takes many times the memory of its frame. */
    @Override
    public String refusal(int length) {
        String reason = length > UNAUTHENTICATED_BYTES_MAX && calls.isEmpty() ? login.refusal(ApiKeys.PRODUCE) : "";
        if (reason.isEmpty()) {
            return "";
        }
        String why = "received a frame of " + Sizes.of(length, UNAUTHENTICATED_BYTES_MAX) + ", the limit is "
                + Sizes.of(UNAUTHENTICATED_BYTES_MAX, length) + " until the client authenticates: " + reason;
        login.auditOversizedFrame(why);
        return why;
    }

    @Override
    public Admission admit(int length, int apiKey) {
        Call last = calls.peekLast();
        boolean isPipelined = last != null
                && last.key() == ApiKeys.PRODUCE
                && apiKey == ApiKeys.PRODUCE.id
                && calls.size() < IN_FLIGHT_MAX;
        if ((last != null && !isPipelined) || mutes > 0 || !connection.isWritable() || !connection.isOpen()) {
            return Admission.WAIT;
        }
        String refusal = refusal(length); // A login may have been in flight when the length arrived.
        if (!refusal.isEmpty()) {
            connection.refuse(refusal);
            return Admission.WAIT;
        }
        boolean isData = apiKey == ApiKeys.PRODUCE.id || apiKey == ApiKeys.FETCH.id || apiKey == ApiKeys.SHARE_FETCH.id;
        if (!isData
                || login.expectsRawToken()
                || !login.refusal(ApiKeys.PRODUCE).isEmpty()) {
            return Admission.READ;
        }
        dataRequests++;
        return apiKey == ApiKeys.PRODUCE.id ? admitProduce(length) : admitFetch();
    }

    private Admission admitProduce(int length) {
        if (!appender().reserve(length)) {
            return Admission.WAIT;
        }
        isReserved = true;
        reservedNanos = System.nanoTime();
        watchReservation();
        return Admission.READ_CHARGED;
    }

    /** Closes the connection if it announces a request, does not send it, and so keeps other producers waiting. */
    private void watchReservation() {
        if (isReservationCheckSet || !isReserved || isClosed) {
            return;
        }
        isReservationCheckSet = true;
        Duration timeout = data.limits().contendedStallTimeout();
        Runnable check = () -> {
            isReservationCheckSet = false;
            if (isReserved
                    && System.nanoTime() - reservedNanos >= timeout.toNanos()
                    && appender().isContended()) {
                connection.refuse("a Produce request was not complete after " + timeout.toSeconds()
                        + " s, and other producers are waiting for its memory");
            }
            watchReservation();
        };
        connection.schedule(check, timeout.toMillis() / 2);
    }

    /** The quota belongs to the principal, so another connection may have used it up. */
    private Admission admitFetch() {
        int throttleMillis = reads().throttleMillis();
        if (throttleMillis == 0) {
            return Admission.READ;
        }
        mute(throttleMillis);
        return Admission.WAIT;
    }

    /** Reads no further request for this time. */
    void mute(int millis) {
        mutes++;
        Runnable resume = () -> {
            mutes--;
            connection.resume();
        };
        connection.schedule(resume, millis);
    }

    @Override
    public void onFrame(ByteBuf frame) {
        lastNanos = System.nanoTime();
        isDispatching = true;
        try {
            if (login.expectsRawToken()) {
                beginRawToken(frame);
            } else {
                begin(frame);
            }
        } catch (RuntimeException e) {
            LOG.debug("could not parse a request from {}", connection, e);
            connection.refuse("could not parse a request: " + e.getMessage());
        } finally {
            isDispatching = false;
            frame.release();
            if (isReserved) {
                isReserved = false;
                appender().releaseReserved();
            }
        }
        writeAnswers();
    }

    private void begin(ByteBuf frame) {
        short id = frame.getShort(frame.readerIndex());
        short version = frame.getShort(frame.readerIndex() + Short.BYTES);
        Apis.Api api = apis.find(id);
        FrameReadable in = new FrameReadable(frame);
        if (api == null || (!api.serves(version) && api.key() != ApiKeys.API_VERSIONS)) {
            connection.refuse("the client requested version " + version + " of "
                    + (ApiKeys.hasId(id) ? ApiKeys.forId(id).toString() : "the unknown API key " + id) + ", "
                    + (api == null
                            ? "which is not supported"
                            : "but the supported versions are " + api.oldest() + " to " + api.newest()));
            return;
        }
        RequestHeaderData header = new RequestHeaderData(in, api.key().requestHeaderVersion(version));
        if (!api.serves(version)) {
            refuseVersion(header.correlationId());
            return;
        }
        String clientId = header.clientId() == null ? "" : header.clientId();
        String reason = login.refusal(api.key()); // It comes first, because parsing can be expensive.
        if (!reason.isEmpty()) {
            connection.refuse("the client sent " + api.key() + ", but " + reason);
            return;
        }
        AbstractRequest request;
        try {
            request = ShareRequestParser.parses(api.key())
                    ? ShareRequestParser.parse(api.key(), version, in)
                    : AbstractRequest.parseRequest(api.key(), version, in).request;
        } catch (ShareRequestParser.TooLarge refusal) {
            request = ShareRequestParser.empty(api.key(), version);
            Call call = new Call(this, request, in, header.correlationId(), clientId);
            started(call, 0);
            call.fail(refusal);
            return;
        }
        if (in.remaining()
                > TRAILING_BYTES_MAX) { // Zeros would pass for an empty Produce request that wants no answer.
            connection.refuse(
                    "a " + api.key() + " request ends " + Sizes.of(in.remaining()) + " before its frame does");
            return;
        }
        dispatch(api, new Call(this, request, in, header.correlationId(), clientId), request, in.batchBytes());
    }

    /** A raw token takes the path of a SaslAuthenticate request, so both have the same order, throttle and audit. */
    private void beginRawToken(ByteBuf frame) {
        int size = frame.readableBytes();
        FrameReadable in = new FrameReadable(frame);
        SaslAuthenticateRequest request = new SaslAuthenticateRequest(
                new SaslAuthenticateRequestData().setAuthBytes(in.readArray(size)), (short) 0);
        Apis.Api api = Objects.requireNonNull(apis.find(ApiKeys.SASL_AUTHENTICATE.id));
        dispatch(api, Call.ofRawToken(this, request, in), request, 0);
    }

    private void started(Call call, int batchBytes) {
        calls.add(call);
        traffic.started(method(call.key()));
        traffic.received(method(call.key()), batchBytes);
    }

    private void dispatch(Apis.Api api, Call call, AbstractRequest request, int batchBytes) {
        started(call, batchBytes);
        try {
            api.handler().handle(call, request.data());
        } catch (BrokerException refusal) {
            call.fail(Codes.toKafka(refusal));
        } catch (RuntimeException e) {
            if (Errors.forException(e) == Errors.UNKNOWN_SERVER_ERROR) {
                LOG.error("a {} request from {} failed", api.key(), connection, e);
            }
            call.fail(e);
        }
        call.handled(lastNanos);
    }

    /** Answers an ApiVersions request of an unsupported version in version 0, with the supported versions, so that any client can retry. */
    private void refuseVersion(int correlationId) {
        ApiVersionsResponseData answer = ApiVersions.answer(apis).setErrorCode(Errors.UNSUPPORTED_VERSION.code());
        FrameWritable.write(this, correlationId, (short) 0, answer, (short) 0);
        connection.flush();
    }

    // ---- responses

    /** Writes the responses that are ready, and resumes reading. A call invokes this when it completes. */
    void answered() {
        if (!isDispatching && !isClosed) {
            writeAnswers();
            connection.resume();
        }
    }

    private void writeAnswers() {
        boolean written = false;
        for (Call first = calls.peek(); first != null && first.isDone(); first = calls.peek()) {
            calls.remove();
            lastNanos = System.nanoTime();
            traffic.sent(method(first.key()), write(first));
            traffic.ended(method(first.key()), "OK");
            written = true;
        }
        if (written && calls.isEmpty()) {
            connection.flush();
        } else if (written) {
            // One commit can complete several pipelined requests, whose responses then share a system call.
            connection.enqueue(connection::flush);
        }
    }

    private static String method(ApiKeys key) {
        return METHODS[key.ordinal()];
    }

    private int write(Call call) {
        try {
            return call.write(connection);
        } catch (RuntimeException e) {
            LOG.error("could not encode the response to {} version {}", call.key(), call.version(), e);
            connection.close();
            return 0;
        }
    }

    @Override
    public void onWritable() {
        connection.enqueue(connection::resume); // This is called from within a flush.
    }

    private void closeIfIdle() {
        long idleMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - lastNanos);
        if (calls.isEmpty() && idleMillis >= IDLE_MILLIS) {
            connection.close();
        } else {
            idleCheck = connection.schedule(this::closeIfIdle, Math.max(IDLE_MILLIS / 10, IDLE_MILLIS - idleMillis));
        }
    }

    @Override
    public void onClosed() {
        isClosed = true;
        idleCheck.cancel(false);
        login.close();
        listing.close();
        calls.forEach(call -> traffic.ended(method(call.key()), "CANCELLED"));
        calls.clear();
        List.copyOf(states.values()).forEach(State::close); // Closing may call state(), which can resize the map.
        if (reads != null) {
            reads.close();
        }
        if (appender != null) {
            appender.close();
        }
    }
}
