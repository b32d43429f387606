// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.wire;

import io.netty.buffer.ByteBuf;
import io.varve.broker.listener.CallObserver;
import io.varve.broker.listener.ListenerPolicy;
import io.varve.broker.security.Authentication;
import io.varve.transport.FrameConnection;
import io.varve.transport.FrameHandler;
import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Objects;
import java.util.Queue;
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
 * One client's connection. Requests are answered in their order, and begun one after the other, as Kafka does; only what is produced does not wait for
 * what was produced before it. *Confined to its event loop*, but for what says otherwise.
 */
public final class KafkaConnection implements FrameHandler {
    private static final Logger LOG = LoggerFactory.getLogger(KafkaConnection.class);

    /** Requests without an answer; then nothing more is read. */
    private static final int WAITING_MAX = 64;

    private static final long WAITING_BYTES_MAX = 16 << 20;
    private static final String[] METHODS =
            Arrays.stream(ApiKeys.values()).map(key -> "kafka/" + key.name).toArray(String[]::new);
    private static final int STRANGERS_BYTES_MAX = 16 << 10;
    private static final long IDLE_MILLIS = TimeUnit.MINUTES.toMillis(10);

    /** Room for what is produced, shared by all clients of the node. */
    public interface Room {
        boolean isThere();

        /** Runs something once, soon after there is room. */
        void whenThere(Runnable event);
    }

    /** What a kind of request keeps from one to the next. */
    public interface State {
        /** The connection is gone. */
        void close();
    }

    private final FrameConnection connection;
    private final Apis apis;
    private final Room room;
    private final CallObserver traffic;
    private final Login login;
    private final Queue<ByteBuf> frames = new ArrayDeque<>(); // not begun
    private final Deque<Call> calls = new ArrayDeque<>(); // begun
    private @Nullable State state;
    private long waitingBytes;
    private long lastNanos = System.nanoTime();
    private boolean waitsForRoom;
    private int holds; // times that it was asked to wait, and that are not over: it is not read meanwhile
    private boolean beginning; // a request is being begun: its answer may come at once
    private boolean closed;

    public KafkaConnection(
            FrameConnection connection,
            Apis apis,
            ListenerPolicy policy,
            Authentication authentication,
            Room room,
            CallObserver traffic) {
        this.connection = connection;
        this.apis = apis;
        this.room = room;
        this.traffic = traffic;
        this.login = new Login(policy, authentication, connection);
        connection.schedule(this::closeIfIdle, IDLE_MILLIS);
    }

    /** Adds the requests by which clients say who they are. */
    public static void serveLogin(Apis apis) {
        apis.<SaslHandshakeRequestData>serve(
                        ApiKeys.SASL_HANDSHAKE,
                        0,
                        1,
                        (call, request) -> call.connection().login.shakeHands(call, request))
                .<SaslAuthenticateRequestData>serve(
                        ApiKeys.SASL_AUTHENTICATE,
                        0,
                        2,
                        (call, request) -> call.connection().login.authenticate(call, request));
    }

    // ---- for handlers

    /** Runs on the event loop. Any thread. */
    public void execute(Runnable event) {
        connection.execute(event);
    }

    public void schedule(Runnable event, long millis) {
        connection.schedule(event, millis);
    }

    public FrameConnection network() {
        return connection;
    }

    Login login() {
        return login;
    }

    InetAddress host() {
        return connection.remoteAddress();
    }

    /** The same from its first use on; only one kind of request keeps anything. */
    @SuppressWarnings("unchecked")
    public <S extends State> S state(Supplier<S> first) {
        if (state == null) {
            state = first.get();
        }
        return (S) state;
    }

    public boolean isClosed() {
        return closed;
    }

    /** Reads nothing more for so long: the node cannot keep up, or the client is past its quota. */
    public void hold(int millis) {
        if (millis > 0) {
            holds++;
            connection.schedule(
                    () -> {
                        holds--;
                        beginNext();
                        readMore();
                    },
                    millis);
        }
    }

    // ---- requests

    /** Parsed, a frame is many times its size. */
    @Override
    public String refusal(int length) {
        String missing = length > STRANGERS_BYTES_MAX ? login.refusal(ApiKeys.PRODUCE) : "";
        return missing.isEmpty()
                ? ""
                : "a frame of " + length + " bytes, the limit is " + STRANGERS_BYTES_MAX + " while " + missing;
    }

    @Override
    public void onFrame(ByteBuf frame) {
        if (closed) {
            frame.release();
            return;
        }
        lastNanos = System.nanoTime();
        waitingBytes += frame.readableBytes();
        frames.add(frame);
        beginNext();
        readMore();
    }

    private void beginNext() {
        while (!closed
                && !beginning
                && holds == 0
                && connection.isWritable()
                && !frames.isEmpty()
                && mayBegin(frames.element())) {
            hold(owedMillis(frames.element()));
            if (holds > 0) {
                return;
            }
            ByteBuf frame = frames.remove();
            beginning = true;
            try {
                if (login.expectsRawToken()) {
                    beginRawToken(frame);
                } else {
                    begin(frame);
                }
            } catch (RuntimeException e) { // of a request that is none
                LOG.debug("a request of {} cannot be read", connection, e);
                connection.refuse("a request that cannot be read: " + e.getMessage());
            } finally {
                beginning = false;
                frame.release();
            }
            writeAnswers();
        }
    }

    /** A quota is owed by the user, whichever connection has used it up. */
    private int owedMillis(ByteBuf next) {
        int key = next.readableBytes() < Short.BYTES ? -1 : next.getShort(next.readerIndex());
        if (key != ApiKeys.PRODUCE.id && key != ApiKeys.FETCH.id) {
            return 0;
        }
        login.lookAtCertificate();
        return key == ApiKeys.PRODUCE.id
                ? login.permissions().produced(0)
                : login.permissions().consumed(0);
    }

    private boolean mayBegin(ByteBuf next) {
        Call last = calls.peekLast();
        return last == null
                || (last.key() == ApiKeys.PRODUCE
                        && next.readableBytes() >= Short.BYTES
                        && next.getShort(next.readerIndex()) == ApiKeys.PRODUCE.id);
    }

    private void begin(ByteBuf frame) {
        int size = frame.readableBytes();
        short id = frame.getShort(frame.readerIndex());
        short version = frame.getShort(frame.readerIndex() + Short.BYTES);
        Apis.Api api = apis.find(id);
        FrameReadable in = new FrameReadable(frame);
        if (api == null || (!api.serves(version) && api.key() != ApiKeys.API_VERSIONS)) {
            connection.refuse("it asks for version " + version + " of "
                    + (ApiKeys.hasId(id) ? ApiKeys.forId(id).toString() : "the unknown key " + id) + ", "
                    + (api == null
                            ? "which is not served here"
                            : "served are " + api.oldest() + " to " + api.newest()));
            return;
        }
        RequestHeaderData header = new RequestHeaderData(in, api.key().requestHeaderVersion(version));
        if (!api.serves(version)) {
            waitingBytes -= size;
            refuseVersion(header.correlationId());
            return;
        }
        AbstractRequest request = AbstractRequest.parseRequest(api.key(), version, in).request;
        String clientId = header.clientId() == null ? "" : header.clientId();
        String missing = login.refusal(api.key());
        if (!missing.isEmpty()) {
            connection.refuse("it asks for " + api.key() + ", but " + missing);
            return;
        }
        dispatch(api, new Call(this, request, in, header.correlationId(), clientId, size), request, in.batchBytes());
    }

    /** A raw token takes the path of a SaslAuthenticate request, so both have the same order, throttle and audit. */
    private void beginRawToken(ByteBuf frame) {
        int size = frame.readableBytes();
        FrameReadable in = new FrameReadable(frame);
        SaslAuthenticateRequest request = new SaslAuthenticateRequest(
                new SaslAuthenticateRequestData().setAuthBytes(in.readArray(size)), (short) 0);
        Apis.Api api = Objects.requireNonNull(apis.find(ApiKeys.SASL_AUTHENTICATE.id));
        dispatch(api, Call.ofRawToken(this, request, in, size), request, 0);
    }

    private void dispatch(Apis.Api api, Call call, AbstractRequest request, int batchBytes) {
        calls.add(call);
        traffic.started(method(api.key()));
        traffic.received(method(api.key()), batchBytes);
        try {
            Errors refusal = Needs.refusal(api.key(), request.data(), call.caller());
            if (refusal == Errors.NONE) {
                api.handler().handle(call, request.data());
            } else {
                call.fail(refusal.exception());
            }
        } catch (RuntimeException e) {
            if (Errors.forException(e) == Errors.UNKNOWN_SERVER_ERROR) {
                LOG.error("{} of {} failed", api.key(), connection, e);
            }
            call.fail(e);
        }
    }

    /** The one question that a client of any age may ask: what it is told is enough to ask again. */
    private void refuseVersion(int correlationId) {
        ApiVersionsResponseData answer = ApiVersions.answer(apis).setErrorCode(Errors.UNSUPPORTED_VERSION.code());
        FrameWritable.write(connection, correlationId, (short) 0, answer, (short) 0);
        connection.flush();
    }

    // ---- answers

    /** A call has its answer. */
    void answered() {
        if (!beginning) {
            writeAnswers();
            beginNext();
            readMore();
        }
    }

    private void writeAnswers() {
        boolean written = false;
        for (Call first = calls.peek(); first != null && first.isDone(); first = calls.peek()) {
            calls.remove();
            waitingBytes -= first.sizeBytes();
            lastNanos = System.nanoTime();
            traffic.sent(method(first.key()), write(first));
            traffic.ended(method(first.key()), "OK");
            written = true;
        }
        if (written) {
            connection.flush();
        }
    }

    private static String method(ApiKeys key) {
        return METHODS[key.ordinal()];
    }

    private int write(Call call) {
        try {
            return call.write(connection);
        } catch (RuntimeException e) {
            LOG.error("an answer to {} version {} cannot be written", call.key(), call.version(), e);
            connection.close();
            return 0;
        }
    }

    // ---- what is read

    private void readMore() {
        if (closed) {
            return;
        }
        boolean fits = calls.size() + frames.size() < WAITING_MAX
                && waitingBytes < WAITING_BYTES_MAX
                && connection.isWritable()
                && holds == 0;
        if (fits && !room.isThere()) {
            fits = false;
            if (!waitsForRoom) {
                waitsForRoom = true;
                room.whenThere(() -> connection.execute(() -> {
                    waitsForRoom = false;
                    readMore();
                }));
            }
        }
        connection.read(fits);
    }

    @Override
    public void onWritable() {
        beginNext();
        readMore();
    }

    private void closeIfIdle() {
        if (closed) {
            return;
        }
        long idleMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - lastNanos);
        if (calls.isEmpty() && idleMillis >= IDLE_MILLIS) {
            connection.close();
        } else {
            connection.schedule(this::closeIfIdle, Math.max(1, IDLE_MILLIS - idleMillis));
        }
    }

    @Override
    public void onClosed() {
        closed = true;
        login.close();
        frames.forEach(ByteBuf::release);
        frames.clear();
        calls.forEach(call -> traffic.ended(method(call.key()), "CANCELLED"));
        calls.clear(); // their answers have nowhere to go
        if (state != null) {
            state.close();
        }
    }
}
