// SPDX-License-Identifier: Apache-2.0
package io.varve.http;

import io.netty.buffer.ByteBuf;
import io.varve.broker.pubsub.TopicReader;
import io.varve.transport.http.HttpReply;
import io.varve.transport.http.HttpStream;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A JSON response with records and the cursor after them. It is written step by step, so its memory does not depend on its limit. A failure after
 * the first step only ends it, and the next request reports the cause. <i>Its steps run one at a time.</i>
 */
final class Page implements HttpStream {
    private final RecordParts records;
    private final int limit;
    private TopicReader.@Nullable Step first;
    private int written;
    private boolean isComplete;

    private Page(RecordParts records, int limit, TopicReader.Step first) {
        this.records = records;
        this.limit = limit;
        this.first = first;
    }

    static CompletableFuture<HttpReply> start(RecordParts records, int limit, int waitMillis) {
        return records.reader()
                .next(limit, waitMillis, true)
                .thenApply(first -> HttpReply.of(200, "application/json", new Page(records, limit, first)));
    }

    @Override
    public CompletableFuture<@Nullable ByteBuf> next() {
        TopicReader.Step step = first;
        first = null;
        if (isComplete) {
            return CompletableFuture.completedFuture(null);
        }
        return step == null
                ? records.reader()
                        .next(limit - written, 0, false)
                        .<@Nullable ByteBuf>handleAsync(
                                (read, _) -> part(read, false),
                                records.request().calls())
                : CompletableFuture.<@Nullable ByteBuf>supplyAsync(
                        () -> part(step, true), records.request().calls());
    }

    private ByteBuf part(TopicReader.@Nullable Step step, boolean isFirst) {
        return records.part(json -> {
            json.writeRaw(isFirst ? "{\"records\":[" : "");
            for (int i = 0; step != null && i < step.records().size(); i++) {
                json.writeRaw(written++ == 0 ? "\n" : ",\n");
                records.write(json, step.partition(), step.records().get(i));
            }
            TopicReader reader = records.reader();
            isComplete = step == null || step.records().isEmpty() || written == limit || !reader.hasBacklog();
            if (isComplete) {
                json.writeRaw("\n],\"cursor\":\"" + reader.cursor() + "\",\"atEnd\":" + reader.isAtEnd() + "}\n");
            }
        });
    }
}
