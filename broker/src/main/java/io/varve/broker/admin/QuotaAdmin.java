// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.quota.QuotaChange;
import io.varve.broker.quota.QuotaEntity;
import io.varve.broker.quota.QuotaType;
import io.varve.broker.security.AccessControl;
import io.varve.broker.security.Caller;
import io.varve.metadata.command.CommandBody.AlterEntityConfigs;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.machine.EntityConfigCommands;
import io.varve.proto.v1.ListQuotasRequest;
import io.varve.proto.v1.ListQuotasResponse;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Quota;
import io.varve.proto.v1.SetQuotaRequest;
import io.varve.proto.v1.SetQuotaResponse;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Lists and changes quotas. {@link AdminOperations} states the contract. */
public final class QuotaAdmin {

    private final AdminContext context;
    private final AccessControl access;

    QuotaAdmin(AdminContext context, AccessControl access) {
        this.context = context;
        this.access = access;
    }

    public SortedMap<QuotaEntity, Map<QuotaType, Double>> all(Caller caller) {
        caller.authorize(ListQuotasRequest.getDefaultInstance());
        return access.quotas().table().all();
    }

    ListQuotasResponse list(Caller caller, ListQuotasRequest request) {
        var response = ListQuotasResponse.newBuilder();
        all(caller).forEach((entity, values) -> {
            response.addQuotasBuilder()
                    .setPrincipal(entity.principal())
                    .setClientId(entity.clientId())
                    .setProduceBytesPerSecond(
                            values.getOrDefault(QuotaType.PRODUCE, 0.0).longValue())
                    .setConsumeBytesPerSecond(
                            values.getOrDefault(QuotaType.CONSUME, 0.0).longValue())
                    .setRequestPercentage(values.getOrDefault(QuotaType.REQUEST, 0.0))
                    .setControllerMutationRate(values.getOrDefault(QuotaType.MUTATION, 0.0));
        });
        return response.build();
    }

    CompletableFuture<SetQuotaResponse> set(Caller caller, SetQuotaRequest request) {
        Authorized<QuotaChange, QuotaChange> changes = changes(caller, false);
        Quota quota = request.getQuota();
        Map<QuotaType, Double> values = new EnumMap<>(QuotaType.class);
        if (quota.hasProduceBytesPerSecond()) {
            values.put(QuotaType.PRODUCE, (double) quota.getProduceBytesPerSecond());
        }
        if (quota.hasConsumeBytesPerSecond()) {
            values.put(QuotaType.CONSUME, (double) quota.getConsumeBytesPerSecond());
        }
        if (quota.hasRequestPercentage()) {
            values.put(QuotaType.REQUEST, quota.getRequestPercentage());
        }
        if (quota.hasControllerMutationRate()) {
            values.put(QuotaType.MUTATION, quota.getControllerMutationRate());
        }
        return changes.submit(new QuotaChange(new QuotaEntity(quota.getPrincipal(), quota.getClientId()), values))
                .thenApply(done -> SetQuotaResponse.getDefaultInstance());
    }

    /** The operation's result is the change that it has applied. */
    public Authorized<QuotaChange, QuotaChange> changes(Caller caller, boolean validateOnly) {
        caller.requireOnCluster(Operation.OPERATION_ALTER_CONFIGS);
        return change -> {
            MetadataImage image = context.image().get();
            Optional<AlterEntityConfigs> configs = change.entityConfigs();
            // A change can need two commands. If this node can see that one would be refused, it submits neither.
            var refusal = configs.flatMap(command -> EntityConfigCommands.refusal(image, command));
            if (refusal.isPresent()) {
                return CompletableFuture.failedFuture(new BrokerException(AdminErrors.of(refusal.get())));
            }
            return validateOnly
                    ? CompletableFuture.completedFuture(change)
                    : Futures.withBrokerErrors(submit(caller, change)
                            .thenApply(done -> change)
                            .orTimeout(caller.timeLeft().toNanos(), TimeUnit.NANOSECONDS));
        };
    }

    /** No call thread is involved, so commands reach the controller in the order of their submission. */
    private CompletableFuture<?> submit(Caller caller, QuotaChange change) {
        List<CompletableFuture<Void>> submitted = new ArrayList<>();
        change.entityConfigs()
                .ifPresent(command -> submitted.add(context.controllerFor(caller)
                        .alterEntityConfigs(command)
                        .thenRun(() -> access.audit().changed(caller, auditText(change, command)))));
        change.userByteRates()
                .ifPresent(command -> submitted.add(context.controllerFor(caller)
                        .change(command)
                        .thenRun(() -> access.audit().changed(caller, command.toString()))));
        return Futures.all(submitted);
    }

    private static String auditText(QuotaChange change, AlterEntityConfigs command) {
        List<String> values = new ArrayList<>();
        command.changes().forEach((key, value) -> values.add(key + "=" + value.orElse("none")));
        return "quota of " + change.entity() + ": " + String.join(", ", values);
    }

    /** Removes the quotas of a user who has been deleted. The deletion itself has removed the user's own byte rates. */
    CompletableFuture<?> removeAll(Caller caller, String principal) {
        List<CompletableFuture<Object>> removals = new ArrayList<>();
        access.quotas().table().all().forEach((entity, values) -> {
            if (entity.principal().equals(principal)) {
                Map<QuotaType, Double> none = new EnumMap<>(values);
                none.replaceAll((type, value) -> 0.0);
                removals.add(submit(caller, new QuotaChange(entity, none)).thenApply(done -> entity));
            }
        });
        return Futures.withBrokerErrors(Futures.all(removals));
    }
}
