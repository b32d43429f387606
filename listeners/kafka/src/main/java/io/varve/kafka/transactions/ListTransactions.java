// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.transactions;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.varve.broker.error.BrokerException;
import io.varve.broker.transaction.TransactionOperations;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import io.varve.loop.LoopClock;
import io.varve.proto.v1.ListTransactionsRequest;
import io.varve.proto.v1.TransactionDescription;
import java.util.List;
import java.util.function.Predicate;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.message.ListTransactionsResponseData.TransactionState;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Lists the transactional ids that this node coordinates. Version 1 adds a filter by duration, and version 2 one by a pattern of the id. */
public record ListTransactions(TransactionOperations transactions, LoopClock clock)
        implements Handler<ListTransactionsRequestData> {
    private static final Pattern COUNTED = Pattern.compile("\\{(?:\\d+,)?(\\d+),?}");
    private static final int PATTERN_SIZE_MAX = 100_000;

    @Override
    public void handle(Call call, ListTransactionsRequestData request) {
        Predicate<String> matchesId = idFilter(request.transactionalIdPattern());
        ListTransactionsResponseData response = new ListTransactionsResponseData()
                .setUnknownStateFilters(request.stateFilters().stream()
                        .filter(name -> !StateNames.isKnown(name))
                        .distinct()
                        .toList());
        var search = ListTransactionsRequest.newBuilder()
                .addAllStates(StateNames.states(request.stateFilters()))
                .addAllProducerIds(request.producerIdFilters())
                .build();
        if (search.getStatesCount() == 0 && !request.stateFilters().isEmpty()) {
            call.answer(response);
            return;
        }
        call.answer(transactions
                .listLocal(call.caller(), search)
                .handleAsync(
                        (found, failure) -> failure == null
                                ? response.setTransactionStates(encode(found, request.durationFilter(), matchesId))
                                : response.setErrorCode(error(failure, call).code()),
                        call.connection()::execute));
    }

    private static Predicate<String> idFilter(@Nullable String pattern) {
        if (pattern == null || pattern.isEmpty()) {
            return id -> true;
        }
        if (expandedSize(pattern) > PATTERN_SIZE_MAX) {
            throw Errors.INVALID_REGULAR_EXPRESSION.exception("the pattern is too long, or repeats too much");
        }
        try {
            return Pattern.compile(pattern)::matches;
        } catch (PatternSyntaxException e) {
            throw Errors.INVALID_REGULAR_EXPRESSION.exception(e.getMessage());
        }
    }

    /** RE2J expands counted repetitions without a limit. This bound assumes that every repetition that could enclose others does. */
    private static double expandedSize(String pattern) {
        double innermost = 1;
        double enclosing = 1;
        for (Matcher counted = COUNTED.matcher(pattern); counted.find(); ) {
            double count = Math.max(1, Double.parseDouble(counted.group(1)));
            if (counted.start() > 0 && ")}*+?E".indexOf(pattern.charAt(counted.start() - 1)) >= 0) {
                enclosing *= count;
            } else {
                innermost = Math.max(innermost, count);
            }
        }
        return pattern.length() * innermost * enclosing;
    }

    private List<TransactionState> encode(
            List<TransactionDescription> found, long olderThanMillis, Predicate<String> matchesId) {
        long now = clock.currentTimeMillis();
        return found.stream()
                .filter(one -> olderThanMillis < 0 || now - one.getStartTimeMs() > olderThanMillis)
                .filter(one -> matchesId.test(one.getTransactionalId()))
                .map(one -> new TransactionState()
                        .setTransactionalId(one.getTransactionalId())
                        .setProducerId(one.getProducerId())
                        .setTransactionState(StateNames.of(one.getState())))
                .toList();
    }

    /** Kafka's Admin retries only this code, and a shard whose leadership is changing will be loaded soon, here or elsewhere. */
    private static Errors error(Throwable failure, Call call) {
        var error = BrokerException.errorOf(failure);
        return error.getRetriable()
                ? Errors.COORDINATOR_LOAD_IN_PROGRESS
                : TransactionErrors.ofCoordinator(error, call);
    }
}
