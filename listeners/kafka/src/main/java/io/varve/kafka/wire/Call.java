// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.wire;

import io.netty.buffer.ByteBuf;
import io.varve.broker.security.Caller;
import io.varve.transport.FrameConnection;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.SaslAuthenticateRequest;
import org.jspecify.annotations.Nullable;

/** A request in flight. Any thread may supply the response, and only the first response counts. */
public final class Call {
    /** Kafka's clients wait for 30 s, and should receive the reason for a failure before that. */
    private static final Duration TIMEOUT = Duration.ofSeconds(25);

    private final KafkaConnection connection;
    private final AbstractRequest request;
    private final FrameReadable frame;
    private final int correlationId;
    private final Caller caller;
    private final boolean isMetered;
    private boolean isRawToken;
    private boolean done; // This field and the next are confined to the event loop.
    private @Nullable ApiMessage answer;

    Call(KafkaConnection connection, AbstractRequest request, FrameReadable frame, int correlationId, String clientId) {
        this.connection = connection;
        this.request = request;
        this.frame = frame;
        this.correlationId = correlationId;
        this.caller = connection.caller(request.apiKey(), clientId, TIMEOUT);
        this.isMetered = Throttling.isMetered(connection, request.apiKey(), caller);
    }

    /** Returns a call for a SASL token that came without a request header, and is answered without a response header. */
    static Call ofRawToken(KafkaConnection connection, SaslAuthenticateRequest request, FrameReadable frame) {
        Call call = new Call(connection, request, frame, 0, "");
        call.isRawToken = true;
        return call;
    }

    public KafkaConnection connection() {
        return connection;
    }

    /** Returns Kafka's wrapper of the request, which hides some differences between its versions. */
    public <R extends AbstractRequest> R request(Class<R> type) {
        return type.cast(request);
    }

    public ApiKeys key() {
        return request.apiKey();
    }

    public short version() {
        return request.version();
    }

    /** Returns the client's principal and permissions for this request. Any thread may call it. */
    public Caller caller() {
        return caller;
    }

    /** Returns the request's next batch, or null if none is left. The buffer is valid only until the handler returns. */
    public @Nullable ByteBuf nextBatch() {
        return frame.nextBatch();
    }

    public void answer(ApiMessage message) {
        connection.execute(() -> finish(message));
    }

    /** Responds with the future's result, or with an error response if the future fails. */
    public void answer(CompletableFuture<? extends ApiMessage> message) {
        var unused = message.whenComplete((ready, failure) -> {
            if (failure == null) {
                answer(ready);
            } else {
                fail(Codes.toKafka(failure));
            }
        });
    }

    /** Responds with the request's error response, which reports this failure for every item of the request. */
    public void fail(Throwable why) {
        ApiMessage response = request.getErrorResponse(0, why).data();
        // Kafka's classes leave the message out of these responses, or replace it with the code's general one.
        String message = Errors.forException(why) == Errors.UNKNOWN_SERVER_ERROR ? null : why.getMessage();
        switch (response) {
            case ShareFetchResponseData data -> data.setErrorMessage(message);
            case ConsumerGroupHeartbeatResponseData data -> data.setErrorMessage(message);
            case ShareGroupHeartbeatResponseData data -> data.setErrorMessage(message);
            case ShareAcknowledgeResponseData data -> data.setErrorMessage(message);
            case AlterShareGroupOffsetsResponseData data -> data.setErrorMessage(message);
            case DeleteShareGroupOffsetsResponseData data -> data.setErrorMessage(message);
            default -> {}
        }
        answer(response);
    }

    /** Completes a request without sending a response. */
    public void finishSilently() {
        connection.execute(() -> finish(null));
    }

    private void finish(@Nullable ApiMessage message) {
        if (!done) {
            done = true;
            answer = message;
            RefusedPartitions refused = connection.refusedPartitions();
            if (refused != null && message != null) {
                refused.onResponse(caller, message);
            }
            connection.answered();
        }
    }

    boolean isDone() {
        return done;
    }

    /** Charges the request quota with the time since the frame arrived. Call it when the handler has returned. */
    void handled(long arrivalNanos) {
        if (isMetered) {
            caller.worked(System.nanoTime() - arrivalNanos + Caller.REQUEST_OVERHEAD_NANOS);
        }
    }

    /** Sends the response, mutes the connection if the client is throttled, and returns the bytes of record batches in the response. */
    int write(FrameConnection to) {
        int throttleMillis =
                Math.max(isMetered ? caller.worked(0) : 0, Throttling.isMutation(key()) ? caller.mutated(0) : 0);
        if (throttleMillis > 0) {
            connection.mute(throttleMillis);
            if (answer != null) {
                Throttling.report(answer, key(), version(), throttleMillis);
            }
        }
        if (!isMetered) {
            return encode(to);
        }
        long startNanos = System.nanoTime();
        int batchBytes = encode(to);
        caller.worked(System.nanoTime() - startNanos);
        return batchBytes;
    }

    private int encode(FrameConnection to) {
        if (isRawToken && answer instanceof SaslAuthenticateResponseData reply) {
            writeRawToken(to, reply);
            return 0;
        }
        return answer == null
                ? 0
                : FrameWritable.write(
                        connection, correlationId, key().responseHeaderVersion(version()), answer, version());
    }

    /** A raw token has no error code: the client learns of a failure when the connection closes. */
    private static void writeRawToken(FrameConnection to, SaslAuthenticateResponseData reply) {
        if (reply.errorCode() != Errors.NONE.code()) {
            to.refuse("authentication failed: " + reply.errorMessage());
            return;
        }
        byte[] token = reply.authBytes();
        to.write(to.allocator()
                .directBuffer(Integer.BYTES + token.length)
                .writeInt(token.length)
                .writeBytes(token));
    }
}
