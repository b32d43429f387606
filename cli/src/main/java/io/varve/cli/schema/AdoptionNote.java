// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.schema;

import static io.varve.proto.v1.SchemaServiceGrpc.getDescribeSchemaRegistryMethod;

import io.varve.cli.AdminCalls;
import io.varve.proto.v1.DescribeSchemaRegistryResponse;
import io.varve.proto.v1.SchemaRegistryDescription;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** An operator must adopt a copied topic of schemas (R1), unless the whole cluster was copied (R13). Stateless. */
public final class AdoptionNote {
    /** A failover must not wait for the registry. */
    private static final long TIMEOUT_SECONDS = 2;

    private AdoptionNote() {}

    /** Prints a note if one of these topics holds a registry that the cluster does not own. */
    public static void print(AdminCalls calls, List<String> topics) {
        var unknown = DescribeSchemaRegistryResponse.getDefaultInstance();
        SchemaRegistryDescription registry = calls.messages()
                .call(getDescribeSchemaRegistryMethod())
                .exceptionally(failure -> unknown)
                .completeOnTimeout(unknown, TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .join()
                .getRegistry();
        String topic = topics.contains(registry.getTopic()) ? registry.getTopic() : "_schemas";
        if (topics.contains(topic)
                && !(registry.getOwned() && registry.getTopic().equals(topic))) {
            calls.console()
                    .note("topic " + topic
                            + " holds schemas; unless it was copied with --cluster, this cluster's registry takes them over only when you run varve schema adopt "
                            + topic);
        }
    }
}
