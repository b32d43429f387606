// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import io.varve.mirror.api.Answer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * A request, and how to read its response.
 *
 * @param reader may throw on a response that makes no sense, which then fails as MALFORMED
 * @param fieldsMax see {@link BoundedReader}
 * @param waitMillis how long the broker may hold the request on purpose
 */
record Request<R extends ApiMessage, T>(
        Api<R> api, ApiMessage body, Function<Response<R>, Answer<T>> reader, int fieldsMax, int waitMillis) {

    /** This is enough for the metadata of about 60,000 partitions, and parses into about 25 MiB at most. */
    static final int FIELDS_MAX = 1_000_000;

    /**
     * A request type. A connection uses the newest version in the range that its broker supports. The ranges end at the newest version that adds
     * something useful, so that a new release of kafka-clients does not change what is sent.
     */
    record Api<R extends ApiMessage>(Supplier<R> response, ToIntFunction<R> throttleMillis, int oldest, int newest) {
        ApiKeys key() {
            return ApiKeys.forId(response.get().apiKey());
        }

        Api<R> versions(int from, int to) {
            return new Api<>(response, throttleMillis, from, to);
        }
    }

    /**
     * @param connection the number of the connection that carried it
     * @param release frees its memory. The connection calls it, except after a successful Fetch, whose records point into that memory.
     */
    record Response<R>(R data, int version, Endpoint from, long connection, Runnable release) {}

    /** Returns a request whose reader needs only the response's fields. */
    static <R extends ApiMessage, T> Request<R, T> of(Api<R> api, ApiMessage body, Function<R, Answer<T>> reader) {
        return new Request<>(api, body, response -> reader.apply(response.data()), FIELDS_MAX, 0);
    }

    boolean isFetch() {
        return api.key() == ApiKeys.FETCH;
    }
}
