// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import org.apache.kafka.common.message.FetchRequestData;

/** Serves consumers. Their readers and their session are kept with their connection. */
public record Fetch(LeaderHints hints) implements Handler<FetchRequestData> {

    @Override
    public void handle(Call call, FetchRequestData request) {
        call.connection()
                .state(FetchSession.class, () -> new FetchSession(call.connection(), hints))
                .fetch(call, request);
    }
}
