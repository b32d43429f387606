// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.security;

import io.varve.broker.Broker;
import io.varve.broker.error.Futures;
import io.varve.kafka.wire.Apis;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.metadata.access.ClientPrincipal;
import io.varve.metadata.access.Quota;
import io.varve.metadata.command.CommandBody.SetQuota;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData.ValueData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.requests.DescribeClientQuotasRequest;
import org.jspecify.annotations.Nullable;

/** DescribeClientQuotas and AlterClientQuotas, for the byte rates of users and of the default user. */
public record ClientQuotas(Broker broker) {

    private static final String PRODUCE = "producer_byte_rate";
    private static final String CONSUME = "consumer_byte_rate";

    public void serve(Apis apis) {
        apis.serve(ApiKeys.DESCRIBE_CLIENT_QUOTAS, 0, 1, this::describe)
                .serve(ApiKeys.ALTER_CLIENT_QUOTAS, 0, 1, this::alter);
    }

    private void describe(Call call, DescribeClientQuotasRequestData request) {
        List<DescribeClientQuotasResponseData.EntryData> entries = new ArrayList<>();
        broker.admin().security().quotas(call.caller()).forEach((principal, quota) -> {
            String user = principal.equals(Quota.EVERYBODY) ? null : principal.substring(ClientPrincipal.USER.length());
            if (!(request.strict() && request.components().isEmpty())
                    && request.components().stream().allMatch(wanted -> matches(wanted, user))) {
                entries.add(new DescribeClientQuotasResponseData.EntryData()
                        .setEntity(List.of(new DescribeClientQuotasResponseData.EntityData()
                                .setEntityType(ClientQuotaEntity.USER)
                                .setEntityName(user)))
                        .setValues(Stream.of(
                                        new ValueData().setKey(PRODUCE).setValue((double) quota.produce()),
                                        new ValueData().setKey(CONSUME).setValue((double) quota.consume()))
                                .filter(value -> value.value() > 0)
                                .toList()));
            }
        });
        call.answer(new DescribeClientQuotasResponseData().setEntries(entries));
    }

    /** @param user null for the default */
    private static boolean matches(DescribeClientQuotasRequestData.ComponentData wanted, @Nullable String user) {
        return wanted.entityType().equals(ClientQuotaEntity.USER)
                && (wanted.matchType() == DescribeClientQuotasRequest.MATCH_TYPE_SPECIFIED
                        || Objects.equals(wanted.match(), user));
    }

    private void alter(Call call, AlterClientQuotasRequestData request) {
        var changes = broker.admin().security().quotaChanges(call.caller());
        var results = request.entries().stream()
                .map(entry -> CompletableFuture.completedFuture(entry)
                        .thenApply(ClientQuotas::command)
                        .thenCompose(command -> request.validateOnly()
                                ? CompletableFuture.completedFuture(command)
                                : changes.submit(command))
                        .handle((done, failure) -> result(entry, failure)))
                .toList();
        call.answer(Futures.all(results).thenApply(done -> new AlterClientQuotasResponseData().setEntries(done)));
    }

    private static SetQuota command(AlterClientQuotasRequestData.EntryData entry) {
        if (entry.entity().size() != 1 || !entry.entity().get(0).entityType().equals(ClientQuotaEntity.USER)) {
            throw Errors.INVALID_REQUEST.exception(
                    "quotas are supported for users only, not for client ids or IP addresses");
        }
        Map<String, OptionalLong> rates = new HashMap<>();
        for (AlterClientQuotasRequestData.OpData op : entry.ops()) {
            if (!List.of(PRODUCE, CONSUME).contains(op.key()) || !(op.remove() || op.value() >= 1)) {
                throw Errors.INVALID_REQUEST.exception("%s=%s is not a valid quota: set %s or %s to at least 1"
                        .formatted(op.key(), op.value(), PRODUCE, CONSUME));
            }
            rates.put(op.key(), OptionalLong.of(op.remove() ? 0 : (long) op.value()));
        }
        String user = entry.entity().get(0).entityName();
        return new SetQuota(
                user == null ? Quota.EVERYBODY : ClientPrincipal.USER + user,
                rates.getOrDefault(PRODUCE, OptionalLong.empty()),
                rates.getOrDefault(CONSUME, OptionalLong.empty()));
    }

    private static AlterClientQuotasResponseData.EntryData result(
            AlterClientQuotasRequestData.EntryData entry, @Nullable Throwable failure) {
        var result = new AlterClientQuotasResponseData.EntryData()
                .setEntity(entry.entity().stream()
                        .map(one -> new AlterClientQuotasResponseData.EntityData()
                                .setEntityType(one.entityType())
                                .setEntityName(one.entityName()))
                        .toList());
        return failure == null
                ? result
                : result.setErrorCode(Codes.error(failure).code()).setErrorMessage(Codes.sentence(failure));
    }
}
