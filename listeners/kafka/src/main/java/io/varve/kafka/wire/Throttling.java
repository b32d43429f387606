// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.wire;

import io.varve.broker.quota.QuotaType;
import io.varve.broker.security.Caller;
import java.util.Map;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Applies the request quota and the mutation quota to a Kafka client (KIP-219, KIP-599). A response is sent at once with a throttle time, and
 * the connection is then muted for that time, which also slows down the clients that ignore it.
 */
final class Throttling {

    /** The requests that the mutation quota limits, with the first version that knows THROTTLING_QUOTA_EXCEEDED. */
    private static final Map<ApiKeys, Integer> FIRST_STRICT_VERSIONS =
            Map.of(ApiKeys.CREATE_TOPICS, 6, ApiKeys.CREATE_PARTITIONS, 3, ApiKeys.DELETE_TOPICS, 5);

    private Throttling() {}

    /** Whether a connection has sent the ApiVersions request that precedes its login. */
    private static final class FirstApiVersions implements KafkaConnection.State {
        private boolean isSeen;

        @Override
        public void close() {}
    }

    /** Returns whether the request quota counts this request. A login is exempt, because the client is still anonymous. */
    static boolean isMetered(KafkaConnection connection, ApiKeys key, Caller caller) {
        if (caller.quota(QuotaType.REQUEST) == null
                || key == ApiKeys.SASL_HANDSHAKE
                || key == ApiKeys.SASL_AUTHENTICATE) {
            return false;
        }
        if (key != ApiKeys.API_VERSIONS) {
            return true;
        }
        FirstApiVersions first = connection.state(FirstApiVersions.class, FirstApiVersions::new);
        boolean isRepeated = first.isSeen;
        first.isSeen = true;
        return isRepeated;
    }

    static boolean isMutation(ApiKeys key) {
        return key == ApiKeys.CREATE_TOPICS || key == ApiKeys.CREATE_PARTITIONS || key == ApiKeys.DELETE_TOPICS;
    }

    /**
     * As in Kafka, an old version of a mutation is never refused, and runs into debt. It waits for an earlier debt first, so that a new
     * connection is no way around the quota.
     */
    static Handler<ApiMessage> around(ApiKeys key, Handler<ApiMessage> handler) {
        Integer firstStrict = FIRST_STRICT_VERSIONS.get(key);
        if (firstStrict == null) {
            return handler;
        }
        return (call, request) -> {
            if (call.version() >= firstStrict) {
                handler.handle(call, request);
            } else {
                call.caller().permitMutationDebt();
                whenPaid(call, request, handler);
            }
        };
    }

    private static void whenPaid(Call call, ApiMessage request, Handler<ApiMessage> handler) {
        Caller caller = call.caller();
        int waitMillis = caller.mutated(0);
        if (waitMillis == 0) {
            handler.handle(call, request);
            return;
        }
        if (2L * waitMillis >= caller.timeLeft().toMillis()) { // The operation needs time too.
            throw Errors.REQUEST_TIMED_OUT.exception(
                    Codes.describe(caller.quotaExceeded(QuotaType.MUTATION, waitMillis)));
        }
        Runnable retry = () -> {
            try {
                if (call.connection().network().isOpen()) {
                    whenPaid(call, request, handler);
                }
            } catch (RuntimeException e) {
                call.fail(Codes.toKafka(e));
            }
        };
        call.connection().schedule(retry, waitMillis);
    }

    /** Raises the response's throttle time to this one, if its version has the field. */
    static void report(ApiMessage response, ApiKeys key, short version, int millis) {
        if (key.messageType.responseSchemas()[version].get("throttle_time_ms") == null) {
            return;
        }
        try { // The generated classes share no interface for the field. Only throttled responses get here.
            Class<?> type = response.getClass();
            int before = (int) type.getMethod("throttleTimeMs").invoke(response);
            type.getMethod("setThrottleTimeMs", int.class).invoke(response, Math.max(before, millis));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("the response to " + key + " has no throttle time", e);
        }
    }
}
