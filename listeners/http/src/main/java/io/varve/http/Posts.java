// SPDX-License-Identifier: Apache-2.0
package io.varve.http;

import com.fasterxml.jackson.databind.util.RawValue;
import com.google.protobuf.UnsafeByteOperations;
import io.varve.broker.error.BrokerException;
import io.varve.broker.pubsub.Post;
import io.varve.broker.pubsub.PubSub;
import io.varve.json.JsonRecord;
import io.varve.json.JsonRecordReader;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.Record;
import io.varve.proto.v1.RecordHeader;
import io.varve.transport.http.HttpReply;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** {@code POST /v1/topics/T/records}. <i>Thread-safe.</i> */
record Posts(PubSub pubSub) {
    /** Unknown parameters are ignored, because some senders of webhooks add their own. */
    CompletableFuture<HttpReply> records(Request request) {
        if (request.call.header("If-Match") != null || request.call.header("If-None-Match") != null) {
            throw Problems.invalid("a POST cannot have a condition", "use PUT /v1/topics/TOPIC/keys/KEY");
        }
        return pubSub.post(request.caller, request.segment(2))
                .thenCompose(post -> {
                    if (request.contentType().matches("application/(x-)?(ndjson|jsonl)")) {
                        addLines(post, request);
                    } else {
                        int partition = request.number("partition", -1, 0, Integer.MAX_VALUE);
                        post.add(single(request), partition < 0 ? null : partition);
                    }
                    return post.send();
                })
                .thenApply(Posts::reply);
    }

    private static Record single(Request request) {
        Record.Builder record = Record.newBuilder().setValue(UnsafeByteOperations.unsafeWrap(request.takeBody()));
        String key = request.one("key");
        if (key != null) {
            record.setKey(Request.bytes(key));
        }
        for (String name : request.all("header")) {
            String value = request.call.header(name);
            if (value != null) {
                record.addHeadersBuilder().setKey(name).setValue(Request.bytes(value));
            }
        }
        return record.build();
    }

    private static void addLines(Post post, Request request) {
        if (Stream.of("key", "header", "partition")
                .anyMatch(name -> !request.all(name).isEmpty())) {
            throw Problems.invalid(
                    "the parameters key, header and partition apply only to a single record",
                    "put them into each line");
        }
        try {
            var lines = new JsonRecordReader(new ByteArrayInputStream(request.takeBody()), post.recordBytesMax());
            for (JsonRecord line; (line = lines.next()) != null; ) {
                Record.Builder record = record(line.key(), line.value());
                if (line.timestampMillis() != null) {
                    record.setTimestampMs(line.timestampMillis());
                }
                for (JsonRecord.Header header : line.headers()) {
                    RecordHeader.Builder copy = RecordHeader.newBuilder().setKey(header.key());
                    byte[] value = header.value();
                    record.addHeaders(value == null ? copy : copy.setValue(UnsafeByteOperations.unsafeWrap(value)));
                }
                post.add(record.build(), line.partitionIn(post.partitionCount()));
            }
        } catch (IOException e) {
            throw Problems.invalid(
                    String.valueOf(e.getMessage()),
                    "write each line as in {\"key\":\"k\",\"value\":\"v\"}, or use another Content-Type to store the body as one record");
        }
    }

    static Record.Builder record(byte @Nullable [] key, byte @Nullable [] value) {
        Record.Builder record = Record.newBuilder();
        if (key != null) {
            record.setKey(UnsafeByteOperations.unsafeWrap(key));
        }
        return value == null ? record : record.setValue(UnsafeByteOperations.unsafeWrap(value));
    }

    static HttpReply reply(Post.Result result) {
        return reply(result, "application/json");
    }

    /** The status is 200 only if every record is stored. A problem has the offsets if some are. */
    static HttpReply reply(Post.Result result, String contentType) {
        Error error = result.error();
        if (error != null && Arrays.stream(result.offsets()).allMatch(offset -> offset < 0)) {
            throw new BrokerException(error);
        }
        StringBuilder offsets = new StringBuilder("[");
        for (int i = 0; i < result.offsets().length; i++) {
            offsets.append(i == 0 ? "{\"partition\":" : ",{\"partition\":").append(result.partitions()[i]);
            offsets.append(",\"offset\":").append(result.offsets()[i]).append('}');
        }
        offsets.append(']');
        return error == null
                ? HttpReply.of(200, contentType, "{\"offsets\":" + offsets + "}\n")
                : Problems.reply(error, Problems.json(error).putRawValue("offsets", new RawValue(offsets.toString())));
    }
}
