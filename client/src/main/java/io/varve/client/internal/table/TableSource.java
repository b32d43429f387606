// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.table;

import io.varve.client.ErrorCode;
import io.varve.client.Producer;
import io.varve.client.TableOptions;
import io.varve.client.VarveException;
import io.varve.client.internal.ClientContext;
import io.varve.client.internal.ConsumerSettings;
import io.varve.client.internal.Errors;
import io.varve.client.internal.Exceptions;
import io.varve.proto.v1.TopicMetadata;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/** What a table reads and writes with. <i>Immutable.</i> */
public record TableSource(
        ClientContext context,
        String topic,
        TableOptions options,
        ConsumerSettings reading,
        Supplier<Producer<byte[], byte[]>> producers) {
    /** @throws VarveException if the topic's configs let it lose records that the state depends on */
    void requireComplete(TopicMetadata metadata, boolean isFold) {
        if (metadata.getRetentionMs() > 0 || metadata.hasRetentionBytes()) {
            refuseUnlessAllowed(
                    "deletes records by time or size, so keys would look absent",
                    "set retention.ms=-1 and retention.bytes=-1");
        } else if (isFold && metadata.getCompacted()) {
            refuseUnlessAllowed(
                    "is compacted, so a fold would miss events",
                    "keep the events in a topic with cleanup.policy=delete");
        }
    }

    void refuseUnlessAllowed(String problem, String remedy) {
        if (!options.allowsMissingRecords()) {
            throw Exceptions.of(Errors.local(
                    ErrorCode.FAILED_PRECONDITION,
                    "INVALID_CONFIG",
                    "topic " + topic + " " + problem + "; " + remedy
                            + ", or accept that with TableOptions.allowMissingRecords",
                    ""));
        }
    }

    long deadlineNanos() {
        return System.nanoTime() + options.timeout().toNanos();
    }

    /** @param what completes "the table did not ..." */
    VarveException timedOut(String what) {
        return Exceptions.of(Errors.local(
                ErrorCode.DEADLINE_EXCEEDED,
                "REQUEST_TIMED_OUT",
                "the table of topic " + topic + " did not " + what + " within "
                        + options.timeout().toMillis() + " ms",
                "look for an open transaction or an offline partition with varve why " + topic
                        + ", or raise TableOptions.timeout"));
    }

    <T> T await(CompletableFuture<T> future, long deadlineNanos, String what) {
        try {
            return future.get(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            throw ClientContext.interrupted("waiting for a table");
        } catch (ExecutionException e) {
            throw ClientContext.asVarveException(e);
        } catch (TimeoutException e) {
            throw timedOut(what);
        }
    }
}
