// SPDX-License-Identifier: Apache-2.0
package io.varve.http;

import com.google.protobuf.ByteString;
import io.netty.buffer.Unpooled;
import io.varve.broker.Broker;
import io.varve.broker.data.KeySearch;
import io.varve.broker.data.ReadSession;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Refusals;
import io.varve.broker.pubsub.KeyWrites;
import io.varve.broker.pubsub.Post;
import io.varve.json.Times;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.GetRequest;
import io.varve.proto.v1.GetResponse;
import io.varve.proto.v1.Record;
import io.varve.transport.http.HttpReply;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** {@code /v1/topics/T/keys/K}. An ETag is the position of a read (T31). <i>Thread-safe.</i> */
record Keys(Broker broker) {
    CompletableFuture<HttpReply> get(Request request) {
        request.allowOnly();
        var get = GetRequest.newBuilder().setTopic(request.segment(2)).setKey(request.segmentBytes(4));
        CompletableFuture<GetResponse> search = KeySearch.start(broker.data(), request.caller, get.build());
        request.call.whenInterrupted(() -> search.completeExceptionally(new BrokerException(
                ErrorReason.ERROR_REASON_NETWORK_EXCEPTION, "the connection ended during the search", "try again")));
        request.call.whenEnded(_ -> search.complete(GetResponse.getDefaultInstance()));
        return search.thenApply(found -> {
            HttpReply reply = found.getRecord().hasValue()
                    ? value(request, found)
                    : Problems.reply(Refusals.of(
                            ErrorReason.ERROR_REASON_RESOURCE_NOT_FOUND,
                            "topic " + get.getTopic() + ": the key "
                                    + (found.hasRecord() ? "was deleted" : "has no record"),
                            ""));
            return found.getPosition().isEmpty() ? reply : reply.with("ETag", '"' + found.getPosition() + '"');
        });
    }

    private HttpReply value(Request request, GetResponse found) {
        ByteString value = found.getRecord().getValue();
        ReadSession memory = broker.data().reads(request.caller, (_, othersWait) -> {
            if (othersWait) {
                request.call.disconnect();
            }
        });
        memory.sending(value.size());
        request.call.whenEnded(_ -> memory.close());
        return HttpReply.of(
                        200,
                        "application/octet-stream",
                        request.once(() -> Unpooled.wrappedBuffer(value.asReadOnlyByteBuffer())))
                .with(Map.of(
                        "Content-Length", Integer.toString(value.size()),
                        "Varve-Partition", Integer.toString(found.getPartition()),
                        "Varve-Offset", Long.toString(found.getRecord().getOffset()),
                        "Varve-Timestamp", Times.rfc3339(found.getRecord().getTimestampMs())));
    }

    CompletableFuture<HttpReply> put(Request request) {
        return write(request, Posts.record(null, request.takeBody()));
    }

    CompletableFuture<HttpReply> delete(Request request) {
        return write(request, Record.newBuilder());
    }

    private CompletableFuture<HttpReply> write(Request request, Record.Builder content) {
        request.allowOnly();
        String topic = request.segment(2);
        Record record = content.setKey(request.segmentBytes(4)).build();
        String match = request.call.header("If-Match");
        String noneMatch = request.call.header("If-None-Match");
        if (noneMatch != null && (match != null || !noneMatch.equals("*"))) {
            throw Problems.invalid(
                    "If-None-Match must be *, and cannot be combined with If-Match",
                    "send the ETag of a read in If-Match");
        }
        KeyWrites writes = new KeyWrites(broker.pubSub());
        CompletableFuture<Post.Result> result;
        if (noneMatch != null || "*".equals(match)) {
            result = writes.ifExists(request.caller, topic, record, noneMatch == null);
        } else if (match != null) { // A proxy that compresses makes an ETag weak.
            result = writes.ifUnchanged(request.caller, topic, record, match.replaceAll("^(W/)?\"|\"$", ""));
        } else {
            result = broker.pubSub().post(request.caller, topic).thenCompose(post -> {
                post.add(record, null);
                return post.send();
            });
        }
        return result.thenApply(Posts::reply);
    }
}
