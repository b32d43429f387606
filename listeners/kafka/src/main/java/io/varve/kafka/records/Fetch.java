// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import io.varve.kafka.port.KafkaNode;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import org.apache.kafka.common.message.FetchRequestData;

/** Reads for consumers: what they are at is kept with their connection. */
public final class Fetch implements Handler<FetchRequestData> {
    private final Topics topics;
    private final LeaderHints hints;

    public Fetch(KafkaNode node, String listener) {
        this.hints = new LeaderHints(node.image(), listener);
        this.topics = new Topics(node);
    }

    @Override
    public void handle(Call call, FetchRequestData request) {
        call.connection()
                .state(() -> new FetchSession(call.connection(), topics, hints))
                .fetch(call, request);
    }
}
