// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import io.varve.metadata.image.MetadataRecord.EntityConfigRecord;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/**
 * The configs of the cluster, of roles, of client quotas and of prefixes of topic names. The broker validates keys and values before it
 * submits them. Readers ignore those that they do not understand, so a later release can add keys. <i>Immutable.</i>
 *
 * @param byType no entity has an empty map, and no type is without entities
 */
public record EntityConfigs(PSortedMap<EntityType, PSortedMap<String, SortedMap<String, String>>> byType) {

    public static final EntityConfigs EMPTY = new EntityConfigs(TreePMap.empty());

    private static final PSortedMap<String, SortedMap<String, String>> NO_ENTITIES = TreePMap.empty();

    /** Returns the configs of each entity, by name. Returns the same object until an entity of this type changes. */
    public SortedMap<String, SortedMap<String, String>> all(EntityType type) {
        return byType.getOrDefault(type, NO_ENTITIES);
    }

    /** Returns the configs of one entity; empty if it has none. */
    public SortedMap<String, String> of(EntityType type, String name) {
        return all(type).getOrDefault(name, Collections.emptySortedMap());
    }

    public SortedMap<String, String> cluster() {
        return of(EntityType.CLUSTER, "");
    }

    EntityConfigs plus(EntityConfigRecord change) {
        var entities = byType.getOrDefault(change.type(), NO_ENTITIES);
        var next = change.configs().isEmpty()
                ? entities.minus(change.name())
                : entities.plus(change.name(), change.configs());
        return new EntityConfigs(next.isEmpty() ? byType.minus(change.type()) : byType.plus(change.type(), next));
    }

    List<MetadataRecord> records() {
        var records = new ArrayList<MetadataRecord>();
        byType.forEach((type, entities) ->
                entities.forEach((name, configs) -> records.add(new EntityConfigRecord(type, name, configs))));
        return records;
    }
}
