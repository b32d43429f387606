// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.schema;

import io.varve.client.SchemaRegistry;
import io.varve.client.Serde;

/** Adds the id of a JSON Schema to another serde. <i>Thread-safe</i> if that serde is. */
public final class JsonSerde<T> implements SchemaSerde<T> {
    private final Serde<T> json;
    private final BoundedCache<String, Integer> idsByTopic;

    public JsonSerde(Subjects subjects, Serde<T> json, SchemaRegistry.Definition schema) {
        this.json = json;
        this.idsByTopic = new BoundedCache<>(topic -> subjects.id(topic, schema));
    }

    @Override
    public byte[] serialize(String topic, T value) {
        return WireFormat.frame(idsByTopic.get(topic), json.serialize(topic, value));
    }

    @Override
    public T deserialize(String topic, byte[] bytes) {
        return json.deserialize(topic, WireFormat.payload(bytes));
    }
}
