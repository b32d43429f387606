// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.command.CommandBody.AlterGroupConfigs;
import io.varve.metadata.command.CommandBody.AlterGroupConfigs.Mode;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.CommandResult.Done;
import io.varve.metadata.image.CommandResult.Rejected;
import io.varve.metadata.image.GroupConfig;
import io.varve.metadata.image.GroupConfigCatalog;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord.GroupConfigRecord;
import io.varve.proto.v1.ErrorReason;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** Changes the configs of a group: all changes of a command, or none (Q1). */
public final class GroupConfigCommands {

    private GroupConfigCommands() {}

    static CommandResult alter(Draft draft, AlterGroupConfigs c) {
        var refusal = refusal(draft.image(), c);
        if (refusal.isPresent()) {
            return new Rejected(refusal.get());
        }
        var next = outcome(draft.image(), c);
        if (!next.equals(draft.image().groupConfig(c.group()))) {
            draft.emit(new GroupConfigRecord(c.group(), next));
        }
        return new Done();
    }

    /** Returns the configs that the group has after a command that is not refused. */
    public static GroupConfig outcome(MetadataImage image, AlterGroupConfigs c) {
        return GroupConfig.of(values(image, c));
    }

    /** Returns why this image refuses the command, apart from its feature level; empty if it accepts it. */
    public static Optional<MetadataError> refusal(MetadataImage image, AlterGroupConfigs c) {
        String group = c.group();
        boolean isDeletion = c.mode() == Mode.REPLACE && c.changes().isEmpty();
        if (!isDeletion && (group.isEmpty() || group.length() > GroupConfigCatalog.MAX_GROUP_ID_LENGTH)) {
            return Optional.of(MetadataError.of(
                    ErrorReason.ERROR_REASON_INVALID_GROUP_ID,
                    "the name of a queue must have 1 to " + GroupConfigCatalog.MAX_GROUP_ID_LENGTH
                            + " characters, but has " + group.length(),
                    "choose another name"));
        }
        var values = values(image, c);
        List<String> problems = new ArrayList<>(GroupConfigCatalog.problems(image.featureLevel(), values));
        c.changes().forEach((name, value) -> {
            if (value.isEmpty()
                    && !GroupConfigCatalog.namesAt(image.featureLevel()).contains(name)) {
                problems.add(GroupConfigCatalog.unknown(image.featureLevel(), name));
            }
        });
        if (!problems.isEmpty()) {
            return Optional.of(MetadataError.of(
                    ErrorReason.ERROR_REASON_INVALID_CONFIG, "group " + group + ": " + String.join("; ", problems)));
        }
        boolean isNew = !values.isEmpty() && !image.hasGroupConfig(group);
        if (isNew && image.groupConfigs().size() >= GroupConfigCatalog.MAX_GROUPS) {
            return Optional.of(MetadataError.of(
                    ErrorReason.ERROR_REASON_POLICY_VIOLATION,
                    "group " + group + " cannot have configs, because "
                            + image.groupConfigs().size() + " groups have them and the limit is "
                            + GroupConfigCatalog.MAX_GROUPS,
                    "delete unused queues with varve queue delete"));
        }
        return Optional.empty();
    }

    private static SortedMap<String, String> values(MetadataImage image, AlterGroupConfigs c) {
        var current = image.groupConfig(c.group()).values();
        if (c.mode() == Mode.IF_ABSENT && !current.isEmpty()) {
            return current; // Q22
        }
        SortedMap<String, String> values = c.mode() == Mode.MERGE ? new TreeMap<>(current) : new TreeMap<>();
        c.changes()
                .forEach((name, change) ->
                        change.ifPresentOrElse(value -> values.put(name, value), () -> values.remove(name)));
        return values;
    }
}
