// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.state;

import com.google.protobuf.ByteString;
import io.varve.metadata.Controller;
import io.varve.metadata.command.CommandBody.AlterEntityConfigs;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.state.v1.StateEntry;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** The floor of schema ids: the registry issues only higher ones, because copied records may carry the others (R12). */
public final class SchemaFloor {
    /** The kind of state that has the source's highest id. */
    public static final String KIND = "schemas";

    /** The key of that entry. */
    public static final String KEY = "highest schema id";

    /** The highest id that is assumed for a source that has not recorded its own. */
    public static final int UNKNOWN = 1_000_000;

    /** Covers the ids that a source issues after its last export. */
    public static final int MARGIN = 10_000;

    /** Its keys are numbers, and the floor is the largest. A command removes only smaller keys than it adds, so a late one cannot lower the floor. */
    private static final String ENTITY = "schema-id-floor";

    private SchemaFloor() {}

    public static int floor(MetadataImage image) {
        return stored(image).stream().mapToInt(Integer::parseInt).max().orElse(0);
    }

    /** Raises the floor for a source with this highest id. It needs no registry, and writes nothing if the floor is high enough. */
    public static CompletableFuture<Void> raise(Controller controller, MetadataImage image, int highestId) {
        int floor = (int) Math.min(Integer.MAX_VALUE, (long) highestId + MARGIN);
        if (floor <= floor(image)) {
            return CompletableFuture.completedFuture(null);
        }
        SortedMap<String, Optional<String>> changes = new TreeMap<>();
        stored(image).forEach(lower -> changes.put(lower, Optional.empty()));
        changes.put(Integer.toString(floor), Optional.of(""));
        return controller.alterEntityConfigs(new AlterEntityConfigs(EntityType.CLUSTER, ENTITY, false, changes));
    }

    /** Returns the highest id in the entries of {@link #KIND}, or else {@link #UNKNOWN}. */
    public static int highest(List<StateEntry> entries) {
        return entries.stream()
                .filter(entry -> entry.getKey().equals(KEY))
                .map(entry -> entry.getValue().toStringUtf8())
                .filter(text -> text.matches("[0-9]{1,10}"))
                .mapToInt(text -> (int) Math.min(Integer.MAX_VALUE, Long.parseLong(text)))
                .max()
                .orElse(UNKNOWN);
    }

    /** Returns the entry of {@link #KIND} for a source with this highest id. */
    public static StateEntry entry(int highestId) {
        return StateEntry.newBuilder()
                .setKey(KEY)
                .setValue(ByteString.copyFromUtf8(Integer.toString(highestId)))
                .build();
    }

    private static Set<String> stored(MetadataImage image) {
        return image.entityConfigs().of(EntityType.CLUSTER, ENTITY).keySet();
    }
}
