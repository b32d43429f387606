// SPDX-License-Identifier: Apache-2.0
package io.varve.http;

import com.fasterxml.jackson.core.JsonGenerator;
import com.google.common.collect.Lists;
import com.google.common.primitives.Ints;
import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufOutputStream;
import io.varve.broker.data.DataPlane;
import io.varve.broker.error.BrokerException;
import io.varve.broker.listener.CallObserver;
import io.varve.broker.security.Caller;
import io.varve.broker.security.ClientText;
import io.varve.json.JsonRecord;
import io.varve.json.JsonRecordWriter;
import io.varve.json.JsonWriter;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.StoredRecord;
import io.varve.record.Sizes;
import io.varve.transport.http.HttpCall;
import io.varve.transport.http.HttpStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.zip.GZIPInputStream;
import org.jspecify.annotations.Nullable;

/** One authenticated request. A method refuses a malformed part with a {@link BrokerException}. <i>Confined to one step at a time.</i> */
final class Request {
    final HttpCall call;
    final Caller caller;

    private final String name;
    private final DataPlane plane;
    private final CallObserver observer;

    /** These are decoded as ISO 8859-1, so that a key keeps its bytes. */
    private final List<String> path;

    private final Map<String, List<String>> parameters;
    private byte[] body;

    /** Writes a part of a response. */
    interface Content {
        void writeTo(JsonGenerator json) throws IOException;
    }

    Request(String name, HttpCall call, Caller caller, byte[] body, DataPlane plane, CallObserver observer) {
        this.name = name;
        this.call = call;
        this.caller = caller;
        this.body = body;
        this.plane = plane;
        this.observer = observer;
        this.path = call.segments(StandardCharsets.ISO_8859_1);
        this.parameters = call.parameters(StandardCharsets.ISO_8859_1);
    }

    String segment(int index) {
        return segmentBytes(index).toStringUtf8();
    }

    ByteString segmentBytes(int index) {
        return bytes(path.get(index));
    }

    static ByteString bytes(String latin1) {
        return ByteString.copyFrom(latin1, StandardCharsets.ISO_8859_1);
    }

    List<String> all(String parameter) {
        return parameters.getOrDefault(parameter, List.of());
    }

    @Nullable
    String one(String parameter) {
        List<String> values = all(parameter);
        if (values.size() > 1) {
            throw Problems.invalid(
                    "the parameter " + parameter + " is given " + values.size() + " times", "give it once");
        }
        return values.isEmpty() ? null : values.getFirst();
    }

    int number(String parameter, int fallback, int min, int max) {
        String text = one(parameter);
        Integer number = text == null ? (Integer) fallback : Ints.tryParse(text);
        if (number == null || (text != null && (number < min || number > max))) {
            throw Problems.invalid(
                    "the parameter %s must be a number from %d to %d, but is \"%s\""
                            .formatted(parameter, min, max, ClientText.escaped(String.valueOf(text), 40)),
                    "");
        }
        return number;
    }

    /** Refuses a misspelled parameter. Libraries add some that begin with an underscore, to bypass caches. */
    void allowOnly(String... known) {
        for (String parameter : parameters.keySet()) {
            if (!parameter.startsWith("_") && !List.of(known).contains(parameter)) {
                throw Problems.invalid(
                        "the parameter \"" + ClientText.escaped(parameter, 40) + "\" is unknown",
                        known.length == 0 ? "omit it" : "the valid ones are " + String.join(", ", known));
            }
        }
    }

    /** Returns a header in lower case, or an empty text. */
    String lowerCase(String header) {
        return Objects.requireNonNullElse(call.header(header), "").strip().toLowerCase(Locale.ROOT);
    }

    String contentType() {
        return lowerCase("Content-Type").split(";", -1)[0].strip();
    }

    /** Returns the decompressed body, once. */
    byte[] takeBody() {
        byte[] taken = switch (lowerCase("Content-Encoding")) {
            case "", "identity" -> body;
            case "gzip", "x-gzip" -> decompressed();
            default ->
                throw Problems.invalid(
                        415,
                        "the Content-Encoding " + ClientText.escaped(lowerCase("Content-Encoding"), 40)
                                + " is not supported",
                        "use gzip, or none");
        };
        body = new byte[0];
        observer.received(name, taken.length);
        return taken;
    }

    private byte[] decompressed() {
        int maxBytes = plane.limits().maxBatchBytes();
        try (InputStream in = new GZIPInputStream(new ByteArrayInputStream(body))) {
            byte[] bytes = in.readNBytes(maxBytes + 1);
            if (bytes.length > maxBytes) {
                throw tooLarge("the decompressed body", maxBytes);
            }
            return bytes;
        } catch (IOException e) {
            throw Problems.invalid(
                    "the body is not valid gzip: " + e.getMessage(), "compress it, or omit Content-Encoding");
        }
    }

    static BrokerException tooLarge(String subject, int maxBytes) {
        return new BrokerException(
                ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE,
                subject + " exceeds the limit of " + Sizes.of(maxBytes),
                "send several requests, or raise max.batch.bytes on the nodes");
    }

    /** Returns the executor for work that is too long for an event loop. */
    Executor calls() {
        return plane.resources().calls();
    }

    /** Encodes a part of a response into direct memory, for which the read budget is sized. */
    ByteBuf part(Content content) {
        ByteBuf bytes = plane.resources().allocator().directBuffer();
        try (JsonGenerator json = JsonWriter.JSON.createGenerator((OutputStream) new ByteBufOutputStream(bytes))) {
            content.writeTo(json);
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            bytes.release();
            throw new IllegalStateException("could not encode a response", e);
        }
        observer.sent(name, bytes.readableBytes());
        return bytes;
    }

    /** Returns a body of one part, which is created when the socket can take it. */
    HttpStream once(Supplier<ByteBuf> part) {
        AtomicBoolean isTaken = new AtomicBoolean();
        return () -> isTaken.getAndSet(true)
                ? CompletableFuture.completedFuture(null)
                : CompletableFuture.<@Nullable ByteBuf>supplyAsync(part, calls());
    }

    /** Writes the fields of a record as {@code varve consume -o jsonl} does. Control characters go into base64, which bounds the growth. */
    static void write(
            JsonGenerator json, String topic, int partition, int partitionCount, int deliveryCount, StoredRecord record)
            throws IOException {
        new JsonRecordWriter(json, false)
                .fields(
                        new JsonRecordWriter.Source(
                                topic,
                                partition,
                                partitionCount,
                                record.getOffset(),
                                record.getLeaderEpoch(),
                                deliveryCount),
                        record.getTimestampMs(),
                        record.hasKey() ? record.getKey().toByteArray() : null,
                        Lists.transform(
                                record.getHeadersList(),
                                header -> new JsonRecord.Header(
                                        header.getKey(),
                                        header.hasValue() ? header.getValue().toByteArray() : null)),
                        record.hasValue() ? record.getValue().toByteArray() : null);
    }
}
