// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import com.google.protobuf.UnsafeByteOperations;
import io.varve.cli.CommandFailure;
import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import io.varve.cli.Failures;
import io.varve.cli.Table;
import io.varve.client.ConsumerRecord;
import io.varve.client.internal.messages.SchemaHeaders;
import io.varve.proto.AclWords;
import io.varve.proto.v1.DecodeValuesRequest;
import io.varve.proto.v1.DecodeValuesResponse;
import io.varve.proto.v1.DecodedValue;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Replaces keys and values in the wire format with their JSON, and leaves all others unchanged. Thread-safe. */
final class RecordDecoder {
    /** A zero byte and the id. */
    private static final int PREFIX_BYTES = 5;

    private static final int BATCH_BYTES = 512 << 10;
    private static final int BATCH_VALUES = 2_000;
    /** Binary data that begins with a zero byte can seem to have any number of ids. */
    private static final int MAX_WARNINGS = 20;

    private final Console console;
    private final Function<DecodeValuesRequest, DecodeValuesResponse> registry;
    private final Set<String> causes = new HashSet<>(); // guarded by this
    private volatile boolean hasDecoded; // volatile: shared by a queue's workers

    RecordDecoder(Console console, Function<DecodeValuesRequest, DecodeValuesResponse> registry) {
        this.console = console;
        this.registry = registry;
    }

    RecordPrinter printingTo(RecordPrinter printer) {
        return new RecordPrinter() {
            private Batch batch = new Batch(List.of(), false);

            @Override
            public void expect(Iterable<ConsumerRecord<byte[], byte[]>> records) {
                batch = new Batch(records, false);
            }

            @Override
            public void print(ReadRecord from) throws IOException {
                printer.print(batch.decode(from));
            }

            @Override
            public void end() throws IOException {
                printer.end();
            }

            @Override
            public Optional<String> notice() {
                return printer.notice();
            }
        };
    }

    RecordProcess.Input feeding(RecordProcess.Input input) {
        return (from, out) -> input.write(new Batch(List.of(from.record()), true).decode(from), out);
    }

    /** Returns whether the content begins with a schema id. No schema has the id 0, so a small 8-byte number does not match. */
    private static boolean isWireFormat(byte[] content) {
        return content.length >= PREFIX_BYTES
                && content[0] == 0
                && ByteBuffer.wrap(content).getInt(1) > 0;
    }

    /** Returns what the registry decodes, or null if the content names no schema. */
    private static byte @Nullable [] encoded(
            ConsumerRecord<byte[], byte[]> record, byte @Nullable [] content, String header) {
        if (content == null) {
            return null;
        }
        byte[] joined = SchemaHeaders.joined(record.headers(), header, content);
        return joined != null ? joined : isWireFormat(content) ? content : null;
    }

    private void warn(String cause, String part, ReadRecord from, String why) {
        note(cause, part, from, "is not decoded: " + why);
    }

    private synchronized void note(String cause, String part, ReadRecord from, String what) {
        if (causes.size() < MAX_WARNINGS && causes.add(part + " " + cause)) {
            console.note("the " + part + " at " + QueueWork.name(from.record()) + ", and any like it, "
                    + Table.printable(what)
                    + (causes.size() == MAX_WARNINGS ? "; further causes are not reported" : ""));
        }
    }

    /** The records of one poll. It holds one response at a time, because JSON can be far larger than its record. */
    private final class Batch {
        private final List<byte[]> contents = new ArrayList<>();
        private final boolean feedsCommand;
        /** The results for the contents from the index {@link #first} on. */
        private List<DecodedValue> decoded = List.of();

        private int first;
        private int latest;

        Batch(Iterable<ConsumerRecord<byte[], byte[]>> records, boolean feedsCommand) {
            this.feedsCommand = feedsCommand;
            for (ConsumerRecord<byte[], byte[]> record : records) {
                expect(encoded(record, record.key(), SchemaHeaders.KEY));
                expect(encoded(record, record.value(), SchemaHeaders.VALUE));
            }
        }

        private void expect(byte @Nullable [] content) {
            if (content != null) {
                contents.add(content);
            }
        }

        ReadRecord decode(ReadRecord from) throws IOException {
            ConsumerRecord<byte[], byte[]> raw = from.record();
            var record = new ConsumerRecord<byte[], byte[]>(
                    raw.topic(),
                    raw.partition(),
                    raw.offset(),
                    raw.timestampMs(),
                    raw.leaderEpoch(),
                    decode(raw.key(), "key", from),
                    decode(raw.value(), "value", from),
                    raw.headers());
            return new ReadRecord(record, from.log(), from.index(), from.deliveryCount());
        }

        private byte @Nullable [] decode(byte @Nullable [] content, String part, ReadRecord from) throws IOException {
            boolean isValue = part.equals("value");
            byte[] encoded = encoded(from.record(), content, isValue ? SchemaHeaders.VALUE : SchemaHeaders.KEY);
            if (encoded == null) {
                // Plain keys beside encoded values are the usual case.
                if (content != null && isValue) {
                    warn("plain", part, from, "it does not begin with a zero byte and a schema id");
                }
                return content;
            }
            DecodedValue result = resultFor(encoded);
            if (!result.hasError()) {
                if (isValue) {
                    hasDecoded = true;
                }
                if (!result.getWarning().isEmpty()) {
                    note("doubt " + result.getId(), part, from, "may be decoded wrongly: " + result.getWarning());
                }
                return Table.printableDocument(result.getJson()).getBytes(StandardCharsets.UTF_8);
            }
            CommandFailure failure = Failures.of(result.getError());
            String principal = failure.metadata().get("may_be_hidden_from");
            if (principal != null) {
                failure = failure.withHint("varve acl allow " + AclWords.shell(AclWords.name(principal)) + " read "
                        + AclWords.shell("subject:" + from.record().topic() + "-" + part));
            }
            // A missing ACL hides every id, which must not use up the deliveries of a whole queue.
            boolean mayLackAcl = feedsCommand && !hasDecoded && failure.status() == ExitStatus.NOT_FOUND;
            // A key is often a number that only seems to have an id, so it never ends the command.
            if (isValue && (mayLackAcl || failure.status() == ExitStatus.UNAVAILABLE)) {
                throw failure;
            }
            if (isValue && feedsCommand) {
                throw new IOException(Table.printable(failure.message()));
            }
            warn(
                    failure.reason() + " " + result.getId(),
                    part,
                    from,
                    failure.message() + (principal == null ? "" : "; " + failure.hint()));
            return content;
        }

        private DecodedValue resultFor(byte[] content) {
            // Records are printed in their order, so the search seldom takes more than one step.
            while (!Arrays.equals(contents.get(latest), content)) {
                latest = (latest + 1) % contents.size();
            }
            if (latest < first || latest >= first + decoded.size()) {
                decoded = List.of();
                decoded = fetch(contents.subList(latest, contents.size()));
                first = latest;
            }
            return decoded.get(latest - first);
        }

        private List<DecodedValue> fetch(List<byte[]> next) {
            var request = DecodeValuesRequest.newBuilder();
            long bytes = 0;
            for (byte[] content : next.subList(0, Math.min(next.size(), BATCH_VALUES))) {
                bytes += content.length;
                if (bytes > BATCH_BYTES && request.getValuesCount() > 0) {
                    break;
                }
                request.addValues(UnsafeByteOperations.unsafeWrap(content));
            }
            return registry.apply(request.build()).getValuesList();
        }
    }
}
