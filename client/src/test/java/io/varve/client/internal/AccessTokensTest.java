// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.ErrorDetails;
import java.time.Duration;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tokens that last 100 seconds, in virtual time. */
class AccessTokensTest {
    private record Task(long dueNanos, Runnable action) {}

    private final PriorityQueue<Task> tasks = new PriorityQueue<>(Comparator.comparingLong(Task::dueNanos));
    private long nowNanos;
    private int requests;
    private int issued;
    private int renewals;
    private TokenEndpoint.@Nullable Failure failure;
    private final AccessTokens tokens = new AccessTokens(
            "no token",
            this::request,
            (delay, action) -> tasks.add(new Task(nowNanos + delay, action)),
            () -> nowNanos,
            () -> renewals++);

    private TokenEndpoint.Token request() throws TokenEndpoint.Failure {
        requests++;
        if (failure != null) {
            throw failure;
        }
        return new TokenEndpoint.Token("t" + ++issued, Duration.ofSeconds(100));
    }

    private void runUntil(int second) {
        long end = TimeUnit.SECONDS.toNanos(second);
        while (!tasks.isEmpty() && tasks.element().dueNanos() <= end) {
            Task next = tasks.remove();
            nowNanos = next.dueNanos();
            next.action().run();
        }
        nowNanos = end;
    }

    private CompletableFuture<String> at(int second) {
        runUntil(second);
        CompletableFuture<String> header = tokens.current();
        runUntil(second);
        return header;
    }

    private ErrorDetails errorAt(int second) {
        return at(second)
                .handle((header, error) -> Errors.of(error, "the call"))
                .join();
    }

    @Test
    void shouldRenewAfterHalfOfTheLifetimeWithoutACall() {
        assertThat(at(0)).isCompletedWithValue("Bearer t1");
        assertThat(at(49)).isCompletedWithValue("Bearer t1");

        runUntil(120);

        assertThat(renewals).isEqualTo(2);
        assertThat(tokens.current()).isCompletedWithValue("Bearer t3");
    }

    @Test
    void shouldKeepAValidTokenThroughAnOutageAndHaveCallsRetriedOnceItHasExpired() {
        assertThat(at(0)).isCompleted();
        failure = new TokenEndpoint.Failure("connection refused", true);

        assertThat(at(98)).isCompletedWithValue("Bearer t1");
        for (int call = 0; call < 1_000; call++) {
            assertThat(errorAt(101).retriable()).isTrue();
        }
        assertThat(requests).isBetween(10, 25);

        failure = null;
        assertThat(at(107)).isCompletedWithValue("Bearer t2");
    }

    @Test
    void shouldFailCallsForGoodOnlyAfterTheLastTokenOfARefusedClientHasExpired() {
        assertThat(at(0)).isCompleted();
        failure = new TokenEndpoint.Failure("invalid_client", false);

        assertThat(at(98)).isCompletedWithValue("Bearer t1");
        assertThat(errorAt(101).reason()).isEqualTo("SASL_AUTHENTICATION_FAILED");
    }

    @Test
    void shouldReportAProviderThatHasNeverRespondedAfterTenSeconds() {
        failure = new TokenEndpoint.Failure("connection refused", true);

        assertThat(errorAt(0).retriable()).isTrue();
        assertThat(errorAt(16).retriable()).isFalse();
        assertThat(errorAt(16).message()).isEqualTo("no token: connection refused");
    }

    @Test
    void shouldReplaceARefusedTokenAtMostOnceASecondAndIgnoreRefusalsOfEarlierOnes() {
        assertThat(at(0)).isCompleted();
        tokens.refused("Bearer t1");
        assertThat(at(2)).isCompletedWithValue("Bearer t1");

        tokens.refused("Bearer t1");
        tokens.refused("Bearer t1");
        assertThat(at(4)).isCompletedWithValue("Bearer t2");

        tokens.refused("Bearer t1");
        assertThat(at(51)).isCompletedWithValue("Bearer t2");
    }
}
