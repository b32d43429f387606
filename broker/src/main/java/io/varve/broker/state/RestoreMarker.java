// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.state;

import io.varve.metadata.command.CommandBody.AlterEntityConfigs;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.MetadataImage;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** The progress of this cluster's restore from a cluster backup (O26). It is in the metadata, where a writer of the store cannot reset it. */
public record RestoreMarker(Map<String, String> fields) {
    /** The start of the restore point's keys in the store. */
    public static final String POINT = "point";

    /** The directory under which this cluster has copied the point. */
    public static final String COPY = "copy";

    public static final String WRITER = "writer";
    public static final String TIME = "time";
    public static final String CONSISTENT = "consistent";
    public static final String FINISHED = "finished";

    /** Precedes a kind of state that is yet to be imported. The value is the number of its pages. */
    public static final String PENDING = "pending ";

    /** Precedes a kind of state that was not imported in full. The value is the reason. */
    public static final String LOST = "lost ";

    private static final String ENTITY = "cluster-restore";

    public static RestoreMarker of(MetadataImage image) {
        return new RestoreMarker(image.entityConfigs().of(EntityType.CLUSTER, ENTITY));
    }

    /** Returns the command that changes these fields, or replaces all. An empty value removes a field. */
    public static AlterEntityConfigs change(boolean replace, Map<String, String> fields) {
        SortedMap<String, Optional<String>> changes = new TreeMap<>();
        fields.forEach((name, value) -> changes.put(name, Optional.of(value).filter(text -> !text.isEmpty())));
        return new AlterEntityConfigs(EntityType.CLUSTER, ENTITY, replace, changes);
    }

    /** Returns an empty string for a field that is not set. */
    public String get(String field) {
        return fields.getOrDefault(field, "");
    }

    public boolean has(String field) {
        return fields.containsKey(field);
    }

    public boolean isUnfinished() {
        return has(POINT) && !has(FINISHED);
    }
}
