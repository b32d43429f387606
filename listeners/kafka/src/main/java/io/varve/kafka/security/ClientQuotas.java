// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.security;

import io.varve.broker.Broker;
import io.varve.broker.error.Futures;
import io.varve.broker.quota.QuotaChange;
import io.varve.broker.quota.QuotaEntity;
import io.varve.broker.quota.QuotaType;
import io.varve.kafka.wire.Apis;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.metadata.access.ClientPrincipal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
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

/** DescribeClientQuotas and AlterClientQuotas, for users, client ids and their defaults. There are no quotas for IP addresses. */
public record ClientQuotas(Broker broker) {

    /** The broker's name of a default entity, whose name is null in Kafka's protocol. */
    private static final String DEFAULT = QuotaEntity.DEFAULT_CLIENT;

    private static final Set<String> STORED_TYPES = Set.of(ClientQuotaEntity.USER, ClientQuotaEntity.CLIENT_ID);

    public void serve(Apis apis) {
        apis.serve(ApiKeys.DESCRIBE_CLIENT_QUOTAS, 0, 1, this::describe)
                .serve(ApiKeys.ALTER_CLIENT_QUOTAS, 0, 1, this::alter);
    }

    private void describe(Call call, DescribeClientQuotasRequestData request) {
        var all = broker.admin().security().quotas().all(call.caller());
        Map<String, Optional<String>> filter = filter(request);
        List<DescribeClientQuotasResponseData.EntryData> entries = new ArrayList<>();
        all.forEach((entity, values) -> {
            Map<String, String> names = names(entity);
            boolean matches = filter.entrySet().stream()
                    .allMatch(wanted -> names.containsKey(wanted.getKey())
                            && wanted.getValue().stream().allMatch(name -> name.equals(names.get(wanted.getKey()))));
            if (matches && (!request.strict() || names.size() == filter.size())) {
                entries.add(entry(names, values));
            }
        });
        call.answer(new DescribeClientQuotasResponseData().setEntries(entries));
    }

    /** Returns the wanted name by entity type. An empty one matches every name and the default. */
    private static Map<String, Optional<String>> filter(DescribeClientQuotasRequestData request) {
        Map<String, Optional<String>> filter = new HashMap<>();
        for (DescribeClientQuotasRequestData.ComponentData component : request.components()) {
            String type = component.entityType();
            if (!ClientQuotaEntity.isValidEntityType(type)) {
                throw Errors.UNSUPPORTED_VERSION.exception(unsupported(type));
            }
            boolean isExact = component.matchType() == DescribeClientQuotasRequest.MATCH_TYPE_EXACT;
            boolean isAny = component.matchType() == DescribeClientQuotasRequest.MATCH_TYPE_SPECIFIED;
            boolean isDefault = component.matchType() == DescribeClientQuotasRequest.MATCH_TYPE_DEFAULT;
            if (component.match() == null ? !isAny && !isDefault : !isExact) {
                throw Errors.INVALID_REQUEST.exception("the filter for " + type + " has the match type "
                        + component.matchType() + ", but must have type 0 with a name, or type 1 or 2 without one");
            }
            Optional<String> name =
                    isAny ? Optional.empty() : Optional.of(Objects.requireNonNullElse(component.match(), DEFAULT));
            if (filter.put(type, name) != null) {
                throw Errors.INVALID_REQUEST.exception("the filter names the entity type " + type + " twice");
            }
        }
        if (filter.size() > 1 && filter.containsKey(ClientQuotaEntity.IP)) {
            throw Errors.INVALID_REQUEST.exception("a filter cannot combine the entity type ip with user or client-id");
        }
        return filter;
    }

    private static String unsupported(String entityType) {
        return "there are no quotas for the entity type \"" + entityType + "\": use user, client-id or both";
    }

    /** Returns the entity's names by their type. */
    private static Map<String, String> names(QuotaEntity entity) {
        Map<String, String> names = new TreeMap<>(
                Map.of(ClientQuotaEntity.USER, entity.user(), ClientQuotaEntity.CLIENT_ID, entity.clientId()));
        names.values().removeIf(String::isEmpty);
        return names;
    }

    private static DescribeClientQuotasResponseData.EntryData entry(
            Map<String, String> names, Map<QuotaType, Double> values) {
        var entry = new DescribeClientQuotasResponseData.EntryData();
        names.forEach((type, name) -> entry.entity()
                .add(new DescribeClientQuotasResponseData.EntityData()
                        .setEntityType(type)
                        .setEntityName(name.equals(DEFAULT) ? null : name)));
        values.forEach((type, value) ->
                entry.values().add(new ValueData().setKey(type.key()).setValue(value)));
        return entry;
    }

    private void alter(Call call, AlterClientQuotasRequestData request) {
        var changes = broker.admin().security().quotas().changes(call.caller(), request.validateOnly());
        var results = request.entries().stream()
                .map(entry -> CompletableFuture.completedFuture(entry)
                        .thenApply(wanted -> new QuotaChange(entity(wanted), values(wanted)))
                        .thenCompose(changes::submit)
                        .handle((done, failure) -> result(entry, failure)))
                .toList();
        call.answer(Futures.all(results).thenApply(done -> new AlterClientQuotasResponseData().setEntries(done)));
    }

    private static QuotaEntity entity(AlterClientQuotasRequestData.EntryData entry) {
        Map<String, String> names = new HashMap<>();
        for (AlterClientQuotasRequestData.EntityData part : entry.entity()) {
            String name = Objects.requireNonNullElse(part.entityName(), DEFAULT);
            if (!STORED_TYPES.contains(part.entityType())) {
                throw Errors.INVALID_REQUEST.exception(unsupported(part.entityType()));
            }
            if (name.isEmpty() || names.put(part.entityType(), name) != null) {
                throw Errors.INVALID_REQUEST.exception(
                        "the " + part.entityType() + " of a quota must be named once, and must not be empty");
            }
        }
        String user = names.get(ClientQuotaEntity.USER);
        return new QuotaEntity(
                user == null ? "" : ClientPrincipal.USER + user, names.getOrDefault(ClientQuotaEntity.CLIENT_ID, ""));
    }

    private static Map<QuotaType, Double> values(AlterClientQuotasRequestData.EntryData entry) {
        Map<QuotaType, Double> values = new EnumMap<>(QuotaType.class);
        for (AlterClientQuotasRequestData.OpData op : entry.ops()) {
            QuotaType type = QuotaType.of(op.key())
                    .orElseThrow(() -> Errors.INVALID_REQUEST.exception(op.key() + " is not a quota: use one of "
                            + Arrays.stream(QuotaType.values())
                                    .map(QuotaType::key)
                                    .toList()));
            if (!op.remove() && !type.accepts(op.value())) {
                throw QuotaChange.notAccepted(type, op.value());
            }
            if (!op.remove() && type.isByteRate() && op.value() != Math.rint(op.value())) {
                throw Errors.INVALID_REQUEST.exception(
                        op.key() + "=" + QuotaType.text(op.value()) + " is not a valid quota: use a whole number");
            }
            if (values.put(type, op.remove() ? 0 : op.value()) != null) {
                throw Errors.INVALID_REQUEST.exception("the quota " + op.key() + " is named twice");
            }
        }
        return values;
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
                : result.setErrorCode(Codes.error(failure).code()).setErrorMessage(Codes.describe(failure));
    }
}
