// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import io.varve.mirror.api.Answer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.ToIntFunction;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * A request, and how to read its response.
 *
 * @param body builds the request for the version that was negotiated
 * @param reader may throw on a response that makes no sense, which then fails as MALFORMED
 * @param fieldsMax see {@link BoundedReader}
 * @param waitMillis how long the broker may hold the request on purpose
 */
record Request<R extends ApiMessage, T>(
        Api<R> api,
        IntFunction<ApiMessage> body,
        Function<Response<R>, Answer<T>> reader,
        int fieldsMax,
        int waitMillis) {

    /** This is enough for the metadata of about 60,000 partitions, and parses into about 25 MiB at most. */
    static final int FIELDS_MAX = 1_000_000;

    /**
     * A request type. A connection uses the newest version in the range that its broker supports. The ranges end at the newest version that adds
     * something useful, so that a new release of kafka-clients does not change what is sent.
     */
    record Api<R extends ApiMessage>(
            ApiKeys key, int oldest, int newest, Class<R> responseType, ToIntFunction<R> throttleMillis) {
        Api<R> versions(int from, int to) {
            return new Api<>(key, from, to, responseType, throttleMillis);
        }
    }

    /**
     * @param connection the number of the connection that carried it
     * @param release frees its memory. The connection calls it, except after a successful Fetch, whose records point into that memory.
     */
    record Response<R>(R data, int version, Endpoint from, long connection, Runnable release) {}

    Request(Api<R> api, IntFunction<ApiMessage> body, Function<Response<R>, Answer<T>> reader) {
        this(api, body, reader, FIELDS_MAX, 0);
    }

    /** Returns a request that is the same in all versions. */
    static <R extends ApiMessage, T> Request<R, T> of(Api<R> api, ApiMessage body, Function<R, Answer<T>> reader) {
        return new Request<>(api, version -> body, response -> reader.apply(response.data()));
    }

    boolean isFetch() {
        return api.key() == ApiKeys.FETCH;
    }
}
