// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import io.varve.mqttcoordinator.route.Route;
import io.varve.proto.internal.v1.LinkRequest;
import io.varve.proto.internal.v1.LinkResponse;
import io.varve.proto.internal.v1.ReserveRetained;
import io.varve.proto.v1.MqttMessage;
import org.jspecify.annotations.Nullable;

/**
 * Holds a retained publish back until the shard of its name has reserved room, so that a client of MQTT 5 can be refused before anything is
 * appended. If that shard does not answer, the publish continues, because the messages behind it must not wait for a failover.
 */
final class RetainedAdmission {
    private static final long WAIT_MILLIS = 1000;

    private final long deadlineMillis;
    private boolean decided;
    private boolean refused;

    private RetainedAdmission(long deadlineMillis) {
        this.deadlineMillis = deadlineMillis;
    }

    /** Returns null if the message needs no room, or if its client could not be told of a refusal. */
    static @Nullable RetainedAdmission ask(Shard shard, Attachment from, MqttMessage message) {
        if (!message.getRetain()
                || message.getQos() == 0
                || message.getPayload().isEmpty()
                || !from.takesRefusals) {
            return null;
        }
        Route route = shard.cores.view().routes().first(message.getTopic());
        if (route == null || !route.outward()) {
            return null;
        }
        RetainedAdmission admission = new RetainedAdmission(shard.cores.steadyMillis() + WAIT_MILLIS);
        ReserveRetained.Builder request =
                ReserveRetained.newBuilder().setName(message.getTopic()).setBytes(HeapSizes.ofRetained(message));
        shard.callShard(
                shard.cores.view().shardOf(message.getTopic()),
                LinkRequest.newBuilder().setReserve(request),
                response -> {
                    if (!admission.decided && response.getStatus() == LinkResponse.Status.STATUS_REFUSED) {
                        admission.refused = true;
                        shard.cores.observer().notRetained(message, response.getWhy());
                    }
                    admission.decided = true;
                });
        return admission;
    }

    /** Once this has returned false, the outcome no longer changes. */
    boolean isPending(long nowMillis) {
        decided |= nowMillis >= deadlineMillis;
        return !decided;
    }

    boolean isRefused() {
        return refused;
    }
}
