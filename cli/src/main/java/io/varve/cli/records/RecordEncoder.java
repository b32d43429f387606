// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.cli.schema.ValueEncoder;
import io.varve.client.ProducerRecord;
import io.varve.proto.v1.EncodedValue;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Collects records, encodes their keys and values in batches, and passes them on in order, up to the first invalid one. The
 * registry encodes one batch while the previous one is passed on and the next one is read. A null stays null. Confined to one thread.
 */
final class RecordEncoder {
    /** A larger record is encoded alone. */
    private static final int BATCH_BYTES = 1 << 20;
    /** The most that a request adds to a key and a value. */
    private static final int FRAMING_BYTES = 8;

    private static final int BATCH_RECORDS = 2_000;
    private static final ByteString MARK = ByteString.copyFromUtf8("\ufeff");

    private final @Nullable Encoding keys;
    private final @Nullable Encoding values;
    private final boolean readsLines;
    private final List<Pending> pending = new ArrayList<>();
    private long pendingBytes;
    private Batch encoding = Batch.NONE;

    /** See {@link ValueEncoder#start}. */
    interface Encoding {
        Supplier<List<EncodedValue>> start(List<ByteString> json);
    }

    /** The key and the value are null unless they are to be encoded. */
    private record Pending(
            ProducerRecord<byte[], byte[]> record,
            Supplier<String> place,
            @Nullable ByteString key,
            @Nullable ByteString value,
            Consumer<ProducerRecord<byte[], byte[]>> then) {}

    private record Batch(
            List<Pending> records, Supplier<List<EncodedValue>> keys, Supplier<List<EncodedValue>> values) {
        static final Batch NONE = new Batch(List.of(), List::of, List::of);
    }

    /** @param readsLines whether each line of the input is one value */
    RecordEncoder(@Nullable Encoding keys, @Nullable Encoding values, boolean readsLines) {
        this.keys = keys;
        this.values = values;
        this.readsLines = readsLines;
    }

    /** Encodes the record of the command line. */
    ProducerRecord<byte[], byte[]> encode(ProducerRecord<byte[], byte[]> record) {
        List<ProducerRecord<byte[], byte[]>> encoded = new ArrayList<>();
        add(record, () -> "", encoded::add);
        flush();
        return encoded.get(0);
    }

    void add(
            ProducerRecord<byte[], byte[]> record,
            long number,
            String source,
            Consumer<ProducerRecord<byte[], byte[]>> then) {
        add(record, () -> (readsLines ? "line " : "record ") + number + " of " + source + ": ", then);
    }

    private void add(
            ProducerRecord<byte[], byte[]> record,
            Supplier<String> place,
            Consumer<ProducerRecord<byte[], byte[]>> then) {
        ByteString key = keys == null ? null : text(record.key(), place, "the key");
        ByteString value = values == null ? null : text(record.value(), place, "the value");
        if (readsLines && value != null && isBlank(value)) {
            return;
        }
        long bytes = Reading.length(record.key()) + Reading.length(record.value()) + FRAMING_BYTES;
        if (pendingBytes + bytes > BATCH_BYTES || pending.size() == BATCH_RECORDS) {
            advance();
        }
        pending.add(new Pending(record, place, key, value, then));
        pendingBytes += bytes;
    }

    void flush() {
        advance();
        advance(); // passes on what the first call has started
    }

    /** Starts to encode the pending records, and passes on the batch before them. A failure discards both. */
    private void advance() {
        List<Pending> next = List.copyOf(pending);
        Batch batch = encoding;
        pending.clear();
        pendingBytes = 0;
        encoding = Batch.NONE;
        Iterator<EncodedValue> encodedKeys = batch.keys().get().iterator();
        Iterator<EncodedValue> encodedValues = batch.values().get().iterator();
        Batch started = new Batch(next, start(keys, next, Pending::key), start(values, next, Pending::value));
        for (Pending one : batch.records()) {
            ProducerRecord<byte[], byte[]> plain = one.record();
            byte[] key = one.key() == null ? plain.key() : bytes(encodedKeys.next(), one.key(), one.place(), "the key");
            byte[] value = one.value() == null
                    ? plain.value()
                    : bytes(encodedValues.next(), one.value(), one.place(), "the value");
            one.then()
                    .accept(new ProducerRecord<>(
                            plain.topic(), plain.partition(), plain.timestampMs(), key, value, plain.headers()));
        }
        encoding = started;
    }

    /** Wraps the input, so that no record is held back while a person or a slow pipe has yet to write the next one. */
    InputStream flushingWhenIdle(InputStream input) {
        return new FilterInputStream(input) {
            @Override
            public int read(byte[] target, int offset, int length) throws IOException {
                if (isIdle(input)) {
                    flush();
                }
                return super.read(target, offset, length);
            }
        };
    }

    private static boolean isIdle(InputStream input) {
        try {
            return input.available() == 0;
        } catch (IOException e) {
            return true; // The stream of a named pipe does not support available().
        }
    }

    private static Supplier<List<EncodedValue>> start(
            @Nullable Encoding encoding, List<Pending> records, Function<Pending, @Nullable ByteString> part) {
        List<ByteString> json = encoding == null
                ? List.of()
                : records.stream().map(part).filter(Objects::nonNull).toList();
        return encoding == null || json.isEmpty() ? List::of : encoding.start(json);
    }

    private static @Nullable ByteString text(byte @Nullable [] content, Supplier<String> place, String what) {
        if (content == null) {
            return null;
        }
        ByteString text = UnsafeByteOperations.unsafeWrap(content);
        if (!text.isValidUtf8()) {
            throw invalid(place.get() + what + " is not UTF-8", "convert the input to UTF-8, for example with iconv");
        }
        return !isAsciiFirst(text) && text.startsWith(MARK) ? text.substring(MARK.size()) : text;
    }

    private static boolean isBlank(ByteString text) {
        return !isAsciiFirst(text) && text.toStringUtf8().isBlank();
    }

    /** Returns whether the text begins with a visible ASCII character, as nearly all JSON does. */
    private static boolean isAsciiFirst(ByteString text) {
        return !text.isEmpty() && text.byteAt(0) > ' ';
    }

    private byte[] bytes(EncodedValue result, ByteString text, Supplier<String> place, String what) {
        if (result.hasError()) {
            String json = text.toStringUtf8();
            String hint = readsLines && json.strip().matches("(?s).*[{\\[,]")
                    ? "write each value on one line, for example with jq -c, or add -f %v to send the whole input as one record"
                    : json.strip().matches("(?s)[{\\[\"].*")
                            ? "compare it with the output of varve schema get"
                            : "write it as JSON, in which a string has double quotes";
            throw invalid(
                    place.get() + what + " was refused: " + result.getError().getMessage(), hint);
        }
        return result.getValue().toByteArray();
    }

    private static CommandFailure invalid(String message, String hint) {
        return new CommandFailure(ExitStatus.USAGE, "INVALID_INPUT", message, hint);
    }
}
