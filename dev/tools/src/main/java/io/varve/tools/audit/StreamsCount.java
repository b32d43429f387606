// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.audit;

import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;

/**
 * Writes each input with the number of inputs that had its key so far, which it keeps in a state store:
 * {@code StreamsCount SERVERS STATE-DIRECTORY}. It exits on any error that Streams does not recover from by itself.
 */
public final class StreamsCount {
    public static void main(String[] args) {
        Properties settings = new Properties();
        settings.setProperty("bootstrap.servers", args[0]);
        settings.setProperty("state.dir", args[1]);
        settings.setProperty("application.id", "count");
        settings.setProperty("processing.guarantee", "exactly_once_v2");
        settings.setProperty("group.protocol", System.getProperty("group.protocol", "classic"));
        if ("classic".equals(settings.get("group.protocol"))) {
            // Such a static member replaces its killed predecessor without waiting for the session timeout.
            settings.setProperty("group.instance.id", "count");
        }
        // Without a cache, every update of the store is written to the output.
        settings.setProperty("statestore.cache.max.bytes", "0");
        settings.setProperty("default.key.serde", Serdes.StringSerde.class.getName());
        settings.setProperty("default.value.serde", Serdes.StringSerde.class.getName());

        StreamsBuilder builder = new StreamsBuilder();
        builder.<String, String>stream("input")
                .groupByKey()
                .aggregate(() -> "none 0", (key, input, last) -> input + " " + (Long.parseLong(last.split(" ")[1]) + 1))
                .toStream()
                .to("output");

        KafkaStreams streams = new KafkaStreams(builder.build(), settings);
        streams.setStateListener((state, previous) -> {
            if (state == KafkaStreams.State.ERROR) {
                Runtime.getRuntime().halt(1);
            }
        });
        streams.start();
    }
}
