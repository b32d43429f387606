// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import io.varve.metadata.image.MetadataImage;
import java.util.function.Supplier;
import org.apache.kafka.common.message.FetchRequestData;

/** Serves consumers. Their readers and their session are kept with their connection. */
public final class Fetch implements Handler<FetchRequestData> {
    private final Supplier<MetadataImage> image;
    private final LeaderHints hints;

    public Fetch(Supplier<MetadataImage> image, String listener) {
        this.image = image;
        this.hints = new LeaderHints(image, listener);
    }

    @Override
    public void handle(Call call, FetchRequestData request) {
        call.connection()
                .state(FetchSession.class, () -> new FetchSession(call.connection(), image, hints))
                .fetch(call, request);
    }
}
