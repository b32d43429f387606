// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.command.CommandBody.AlterEntityConfigs;
import io.varve.metadata.image.ClusterConfigCatalog;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.CommandResult.Done;
import io.varve.metadata.image.CommandResult.Rejected;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord.EntityConfigRecord;
import io.varve.proto.v1.ErrorReason;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Changes the configs of an entity: all changes of a command, or none. It checks their sizes, and of their meaning only O21. */
public final class EntityConfigCommands {

    /** The limit on a name, a key and a value, each. */
    public static final int MAX_TEXT_CHARS = 1_024;

    /** The limit on the configs of one entity. Every change rewrites all of them. */
    public static final int MAX_PER_ENTITY = 1_000;

    /** The limit on the configs of all entities of one type. */
    public static final int MAX_PER_TYPE = 10_000;

    private EntityConfigCommands() {}

    static CommandResult alter(Draft draft, AlterEntityConfigs command) {
        var refusal = refusal(draft.image(), command).or(() -> TieringCommands.applyClusterConfigs(draft, command));
        if (refusal.isPresent()) {
            return new Rejected(refusal.get());
        }
        var next = outcome(draft.image(), command);
        if (!next.equals(draft.image().entityConfigs().of(command.type(), command.name()))) {
            draft.emit(new EntityConfigRecord(command.type(), command.name(), next));
        }
        return new Done();
    }

    /** Whether the command needs a remote store (O21). */
    public static boolean enablesTiering(AlterEntityConfigs command) {
        return command.type() == EntityType.CLUSTER
                && command.name().isEmpty()
                && Stream.of(ClusterConfigCatalog.BACKUP, ClusterConfigCatalog.TIERED_BY_DEFAULT)
                        .anyMatch(name ->
                                Optional.of("true").equals(command.changes().get(name)));
    }

    /** Returns the configs that the entity has after a command that is not refused. */
    public static SortedMap<String, String> outcome(MetadataImage image, AlterEntityConfigs command) {
        SortedMap<String, String> configs = command.replace()
                ? new TreeMap<>()
                : new TreeMap<>(image.entityConfigs().of(command.type(), command.name()));
        command.changes()
                .forEach((key, change) ->
                        change.ifPresentOrElse(value -> configs.put(key, value), () -> configs.remove(key)));
        return configs;
    }

    /** Returns why this image refuses the command, apart from its feature level; empty if it accepts it. */
    public static Optional<MetadataError> refusal(MetadataImage image, AlterEntityConfigs command) {
        var next = outcome(image, command);
        String contents = command.type().contents();
        int longest = next.entrySet().stream()
                .mapToInt(config ->
                        Math.max(config.getKey().length(), config.getValue().length()))
                .reduce(command.name().length(), Math::max);
        if (longest > MAX_TEXT_CHARS) {
            return violation(
                    "a name or value in the " + contents + " has " + longest + " characters",
                    MAX_TEXT_CHARS,
                    "shorten it");
        }
        if (next.size() > MAX_PER_ENTITY) {
            return violation(
                    "\"" + command.name() + "\" would have " + next.size() + " entries",
                    MAX_PER_ENTITY,
                    "remove some first");
        }
        var stored = image.entityConfigs();
        int total =
                stored.all(command.type()).values().stream().mapToInt(Map::size).sum()
                        - stored.of(command.type(), command.name()).size()
                        + next.size();
        return total > MAX_PER_TYPE
                ? violation("the cluster would have " + total + " " + contents, MAX_PER_TYPE, "remove some first")
                : Optional.empty();
    }

    private static Optional<MetadataError> violation(String fact, int limit, String hint) {
        return Optional.of(MetadataError.of(
                ErrorReason.ERROR_REASON_POLICY_VIOLATION, fact + ", but the limit is " + limit, hint));
    }
}
