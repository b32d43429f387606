// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.security.AuditLog;
import io.varve.broker.security.Caller;
import io.varve.broker.security.ClientText;
import io.varve.metadata.command.CommandBody.AlterEntityConfigs;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.topic.PartitionCaps;
import io.varve.metadata.topic.TopicNames;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ListPartitionCapsRequest;
import io.varve.proto.v1.ListPartitionCapsResponse;
import io.varve.proto.v1.PartitionCap;
import io.varve.proto.v1.RemovePartitionCapRequest;
import io.varve.proto.v1.RemovePartitionCapResponse;
import io.varve.proto.v1.SetPartitionCapRequest;
import io.varve.proto.v1.SetPartitionCapResponse;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;

/** Manages the {@link PartitionCaps}, with the permissions of quotas. {@link AdminOperations} states the contract. */
public final class PartitionCapAdmin {
    private static final Pattern PREFIX = Pattern.compile("[A-Za-z0-9._-]{1," + TopicNames.MAX_LENGTH + "}");

    private final AdminContext context;
    private final AuditLog audit;

    PartitionCapAdmin(AdminContext context, AuditLog audit) {
        this.context = context;
        this.audit = audit;
    }

    public ListPartitionCapsResponse listPartitionCaps(Caller caller, ListPartitionCapsRequest request) {
        caller.authorize(request);
        MetadataImage image = context.image().get();
        var response = ListPartitionCapsResponse.newBuilder();
        for (String prefix : image.entityConfigs().all(EntityType.TOPIC_PREFIX).keySet()) {
            PartitionCaps.cap(image, prefix).ifPresent(cap -> response.addCaps(described(image, prefix, cap)));
        }
        return response.build();
    }

    public CompletableFuture<SetPartitionCapResponse> setPartitionCap(Caller caller, SetPartitionCapRequest request) {
        caller.authorize(request);
        String prefix = checked(request.getPrefix());
        int cap = request.getMaxPartitions();
        if (!request.hasMaxPartitions() || cap < 0 || cap > PartitionCaps.LIMIT) {
            throw AdminErrors.invalid("the partition cap of the prefix %s must be 0 to %d, but is %s"
                    .formatted(prefix, PartitionCaps.LIMIT, request.hasMaxPartitions() ? cap : "missing"));
        }
        return alter(caller, prefix, Optional.of(Integer.toString(cap)))
                .thenApplyAsync(
                        done -> SetPartitionCapResponse.newBuilder()
                                .setCap(described(context.image().get(), prefix, cap))
                                .build(),
                        context.calls());
    }

    public CompletableFuture<RemovePartitionCapResponse> removePartitionCap(
            Caller caller, RemovePartitionCapRequest request) {
        caller.authorize(request);
        String prefix = checked(request.getPrefix());
        if (PartitionCaps.cap(context.image().get(), prefix).isEmpty()) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_RESOURCE_NOT_FOUND,
                    "the prefix " + prefix + " has no partition cap",
                    "list the caps with varve quota prefix list");
        }
        return alter(caller, prefix, Optional.empty())
                .thenApply(done -> RemovePartitionCapResponse.getDefaultInstance());
    }

    private CompletableFuture<Void> alter(Caller caller, String prefix, Optional<String> cap) {
        var command = new AlterEntityConfigs(
                EntityType.TOPIC_PREFIX, prefix, false, new TreeMap<>(Map.of(PartitionCaps.MAX_PARTITIONS, cap)));
        return Futures.withBrokerErrors(context.controllerFor(caller).alterEntityConfigs(command))
                .thenRun(() ->
                        audit.changed(caller, "partition cap of the prefix " + prefix + ": " + cap.orElse("removed")));
    }

    private static PartitionCap described(MetadataImage image, String prefix, int cap) {
        PartitionCaps.Use use = PartitionCaps.use(image, prefix);
        return PartitionCap.newBuilder()
                .setPrefix(prefix)
                .setMaxPartitions(cap)
                .setPartitions(use.partitions())
                .setTopics(use.topics())
                .build();
    }

    private static String checked(String prefix) {
        if (!PREFIX.matcher(prefix).matches()) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    "no topic name begins with \"" + ClientText.escaped(prefix, TopicNames.MAX_LENGTH) + "\"",
                    "use 1 to " + TopicNames.MAX_LENGTH + " of the characters A-Z a-z 0-9 . _ -");
        }
        return prefix;
    }
}
