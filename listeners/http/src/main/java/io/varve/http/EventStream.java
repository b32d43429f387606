// SPDX-License-Identifier: Apache-2.0
package io.varve.http;

import com.fasterxml.jackson.core.JsonGenerator;
import io.netty.buffer.ByteBuf;
import io.varve.broker.error.BrokerException;
import io.varve.broker.pubsub.ReadCursor;
import io.varve.broker.pubsub.TopicReader;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.StoredRecord;
import io.varve.transport.http.HttpReply;
import io.varve.transport.http.HttpStream;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Server-sent events with one record each. A record is JSON on one line, so it cannot forge a field or an event. An event's id is the cursor after
 * it. <i>Its steps run one at a time.</i>
 */
final class EventStream implements HttpStream {
    static final String TYPE = "text/event-stream";

    /** Proxies close a silent connection. */
    private static final long SILENCE_MAX_MILLIS = 15_000;

    /** With more partitions, only the last event of a step has an id, which would be longer than most records. */
    private static final int PARTITIONS_WITH_IDS_MAX = 64;

    private static final String RETRY = "retry: 1000\n";

    private final RecordParts records;
    private boolean hasBegun;
    private volatile boolean isComplete; // volatile: also set by the event loop

    private EventStream(RecordParts records) {
        this.records = records;
    }

    static CompletableFuture<HttpReply> start(RecordParts records) {
        EventStream stream = new EventStream(records);
        records.request().call.whenInterrupted(() -> stream.isComplete = true);
        return CompletableFuture.completedFuture(HttpReply.of(200, TYPE, stream).with("X-Accel-Buffering", "no"));
    }

    /** A browser gives up after any status but 200, and reconnects after a stream that ends. */
    static HttpReply retryLater(Error error) {
        return HttpReply.of(200, TYPE, RETRY + problem(error));
    }

    private static String problem(Error error) {
        return "event: problem\ndata: " + Problems.json(error) + "\n\n";
    }

    @Override
    public CompletableFuture<@Nullable ByteBuf> next() {
        if (isComplete) {
            return CompletableFuture.completedFuture(null);
        }
        if (!hasBegun) { // A client that began at the end must resume from there, even if it has received no record.
            hasBegun = true;
            return CompletableFuture.completedFuture(records.part(json -> json.writeRaw(RETRY + position())));
        }
        return records.reader()
                .next(Integer.MAX_VALUE, SILENCE_MAX_MILLIS, true)
                .<@Nullable ByteBuf>handleAsync(
                        (step, failure) -> records.part(json -> {
                            if (failure == null) {
                                write(json, step);
                                return;
                            }
                            Error error = BrokerException.errorOf(failure);
                            if (!Problems.isTemporary(error)) {
                                isComplete = true;
                            }
                            json.writeRaw(problem(error));
                        }),
                        records.request().calls());
    }

    private void write(JsonGenerator json, TopicReader.Step step) throws IOException {
        ReadCursor cursor = step.before();
        int left = step.records().size();
        for (StoredRecord record : step.records()) {
            json.writeRaw("data: ");
            records.write(json, step.partition(), record);
            cursor.pass(step.partition(), record);
            boolean hasId = --left == 0 || cursor.size() <= PARTITIONS_WITH_IDS_MAX;
            json.writeRaw(hasId ? "\nid: " + cursor + "\n\n" : "\n\n");
        }
        if (step.records().isEmpty()) {
            json.writeRaw(position());
        }
    }

    private String position() {
        return "id: " + records.reader().cursor() + "\n\n";
    }
}
