// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.wire;

import io.varve.broker.admin.MetadataQueries;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.List;
import org.apache.kafka.common.acl.AclOperation;

/** Encodes a client's permissions as the bit set that some responses have. */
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

    public static int ofTopic(Call call, String name) {
        return bits(call, TOPIC, Resource.RESOURCE_TOPIC, name);
    }

    public static int ofGroup(Call call, String id) {
        return bits(call, GROUP, Resource.RESOURCE_GROUP, id);
    }

    public static int ofCluster(Call call) {
        return bits(call, CLUSTER, Resource.RESOURCE_CLUSTER, "");
    }

    private static int bits(Call call, List<AclOperation> all, Resource resource, String name) {
        return all.stream()
                .filter(one -> MetadataQueries.isPermitted(
                        call.caller(), Operation.valueOf("OPERATION_" + one), resource, name))
                .mapToInt(one -> 1 << one.code())
                .sum();
    }
}
