// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.wire;

import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.List;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;

/** What a client may do: to one resource, and as the set of bits that some answers have. */
public final class AuthorizedOperations {
    private static final List<AclOperation> TOPIC = List.of(
            AclOperation.READ,
            AclOperation.WRITE,
            AclOperation.CREATE,
            AclOperation.DELETE,
            AclOperation.ALTER,
            AclOperation.DESCRIBE,
            AclOperation.DESCRIBE_CONFIGS,
            AclOperation.ALTER_CONFIGS);

    private static final List<AclOperation> GROUP = List.of(
            AclOperation.READ,
            AclOperation.DELETE,
            AclOperation.DESCRIBE,
            AclOperation.DESCRIBE_CONFIGS,
            AclOperation.ALTER_CONFIGS);

    private static final List<AclOperation> CLUSTER = List.of(
            AclOperation.CREATE,
            AclOperation.ALTER,
            AclOperation.DESCRIBE,
            AclOperation.CLUSTER_ACTION,
            AclOperation.DESCRIBE_CONFIGS,
            AclOperation.ALTER_CONFIGS,
            AclOperation.IDEMPOTENT_WRITE);

    private AuthorizedOperations() {}

    /** Whether the client has this permission; a denial is audited. */
    public static boolean mayTopic(Call call, Operation operation, String name) {
        return call.caller().may(operation, Resource.RESOURCE_TOPIC, name);
    }

    /** As {@link #mayTopic}. */
    public static boolean mayGroup(Call call, Operation operation, String id) {
        return call.caller().may(operation, Resource.RESOURCE_GROUP, id);
    }

    /** The error for a request about the configs of this resource; {@code NONE} if the client has the permission. */
    public static Errors toConfigs(Call call, Operation operation, byte resourceType, String name) {
        return switch (ConfigResource.Type.forId(resourceType)) {
            case TOPIC -> mayTopic(call, operation, name) ? Errors.NONE : Errors.TOPIC_AUTHORIZATION_FAILED;
            case GROUP -> mayGroup(call, operation, name) ? Errors.NONE : Errors.GROUP_AUTHORIZATION_FAILED;
            default ->
                call.caller().may(operation, Resource.RESOURCE_CLUSTER, Needs.CLUSTER)
                        ? Errors.NONE
                        : Errors.CLUSTER_AUTHORIZATION_FAILED;
        };
    }

    public static int ofTopic(Call call, String name) {
        return bits(call, TOPIC, Resource.RESOURCE_TOPIC, name);
    }

    public static int ofGroup(Call call, String id) {
        return bits(call, GROUP, Resource.RESOURCE_GROUP, id);
    }

    public static int ofCluster(Call call) {
        return bits(call, CLUSTER, Resource.RESOURCE_CLUSTER, Needs.CLUSTER);
    }

    private static int bits(Call call, List<AclOperation> all, Resource resource, String name) {
        return all.stream()
                .filter(one -> call.caller().sees(Operation.valueOf("OPERATION_" + one), resource, name))
                .mapToInt(one -> 1 << one.code())
                .sum();
    }
}
