// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.share;

import io.varve.kafka.wire.Ids;
import java.util.UUID;
import org.apache.kafka.common.Uuid;

/** A partition as share requests name it. <i>Immutable.</i> */
record SharePartition(UUID topicId, int index) {
    static SharePartition of(Uuid topicId, int index) {
        return new SharePartition(Ids.ours(topicId), index);
    }

    Uuid kafkaId() {
        return Ids.kafka(topicId);
    }
}
