// SPDX-License-Identifier: Apache-2.0
package io.varve.http;

import io.varve.broker.Broker;
import io.varve.broker.pubsub.ReadCursor;
import io.varve.broker.pubsub.TopicReader;
import io.varve.broker.security.ClientText;
import io.varve.json.Times;
import io.varve.transport.http.HttpCall;
import io.varve.transport.http.HttpReply;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/** {@code GET /v1/topics/T/records}. <i>Thread-safe.</i> */
record Reads(Broker broker) {
    static final int WAIT_MAX_MILLIS = 30_000;

    private static final int LIMIT_DEFAULT = 500;

    static boolean isEventStream(HttpCall call) {
        String accept = call.header("Accept");
        return call.method().equals("GET")
                && accept != null
                && accept.toLowerCase(Locale.ROOT).contains(EventStream.TYPE);
    }

    CompletableFuture<HttpReply> records(Request request) {
        boolean follows = isEventStream(request.call);
        if (follows) {
            request.allowOnly("from", "partition");
        } else {
            request.allowOnly("from", "partition", "limit", "waitMs");
        }
        int limit = request.number("limit", LIMIT_DEFAULT, 1, Integer.MAX_VALUE);
        int waitMillis = request.number("waitMs", 0, 0, WAIT_MAX_MILLIS);
        int partition = request.number("partition", -1, 0, Integer.MAX_VALUE);
        String resumed = request.call.header("Last-Event-ID");
        TopicReader.Start start = follows && resumed != null && !resumed.isEmpty()
                ? new TopicReader.Start.Cursor(ReadCursor.parse(resumed))
                : start(Objects.requireNonNullElse(request.one("from"), "beginning"), partition >= 0);
        String topic = request.segment(2);
        return broker.pubSub()
                .read(request.caller, topic, partition < 0 ? null : partition, start, request.call::disconnect)
                .thenCompose(reader -> {
                    Runnable unwatch = request.caller.watch(_ -> request.call.disconnect());
                    request.call.whenEnded(_ -> {
                        unwatch.run();
                        reader.close();
                    });
                    request.call.whenInterrupted(reader::interrupt);
                    int partitions =
                            broker.data().lookup().topic(topic).partitions().size();
                    var records = new RecordParts(request, reader, topic, partitions);
                    return follows ? EventStream.start(records) : Page.start(records, limit, waitMillis);
                });
    }

    private TopicReader.Start start(String from, boolean hasPartition) {
        if (ReadCursor.resembles(from)) {
            return new TopicReader.Start.Cursor(ReadCursor.parse(from));
        }
        if (hasPartition && from.matches("\\d{1,18}")) {
            return new TopicReader.Start.Offset(Long.parseLong(from));
        }
        // A URL turns the plus of a zone into a space.
        String time = from.replaceFirst("(:\\d\\d[.\\d]*) (\\d\\d:?(\\d\\d)?)$", "$1+$2");
        try {
            return switch (from.toLowerCase(Locale.ROOT)) {
                case "beginning" -> new TopicReader.Start.Beginning();
                case "end" -> new TopicReader.Start.End();
                default ->
                    new TopicReader.Start.Time(Math.max(
                            0,
                            Times.parse(
                                            time,
                                            Instant.ofEpochMilli(
                                                    broker.data().clock().currentTimeMillis()))
                                    .toEpochMilli()));
            };
        } catch (DateTimeException | ArithmeticException e) {
            throw Problems.invalid(
                    "from=" + ClientText.escaped(from, 40) + " is not a position",
                    "write beginning, end, a cursor, a time such as 2026-01-31T12:00:00Z or -1h, or an offset with partition=N");
        }
    }
}
