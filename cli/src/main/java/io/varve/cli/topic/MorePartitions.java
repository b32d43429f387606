// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.topic;

import static io.varve.proto.v1.TopicServiceGrpc.getCreatePartitionsMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.Console;
import io.varve.cli.ItemFailures;
import io.varve.cli.ProtoJson;
import io.varve.proto.v1.CreatePartitionsRequest;
import io.varve.proto.v1.CreatePartitionsResponse;
import io.varve.proto.v1.CreatePartitionsResult;
import java.util.List;

/**
 * A request to add partitions to topics. Immutable.
 *
 * @param total the new number of partitions of each topic
 * @param dryRun whether the request is only validated
 * @param force whether compacted topics get the partitions too
 */
record MorePartitions(List<String> topics, int total, boolean dryRun, boolean force) {
    /** Creates the partitions, warns about the effect on keyed records, and returns the exit code. */
    int make(AdminCalls calls, boolean json, Console console) {
        CreatePartitionsRequest.Builder request =
                CreatePartitionsRequest.newBuilder().setValidateOnly(dryRun);
        topics.stream()
                .distinct()
                .forEach(topic -> request.addTopicsBuilder()
                        .setName(topic)
                        .setPartitions(total)
                        .setForce(force));
        CreatePartitionsResponse answer = calls.call(getCreatePartitionsMethod(), request.build());
        ItemFailures failures = new ItemFailures();
        int succeeded = 0;
        for (CreatePartitionsResult result : answer.getResultsList()) {
            if (failures.note(result.hasError(), result.getError())) {
                succeeded++;
                if (!json) {
                    console.println(result.getName() + (dryRun ? " would have " : " has ") + result.getPartitions()
                            + " partitions");
                }
            }
        }
        if (json && (succeeded > 0 || answer.getResultsCount() > 1)) {
            console.println(ProtoJson.of(answer));
        } else if (succeeded > 0) {
            console.note("records with keys may go to other partitions from now on, so a key's new records"
                    + " are not ordered after its old ones"
                    + (force ? ", and in a compacted topic they do not remove them" : ""));
        }
        return failures.finish(json, console);
    }
}
