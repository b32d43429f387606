// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.core;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.varve.proto.v1.AlterSchemaConfigRequest;
import io.varve.proto.v1.AlterSchemaConfigResponse;
import io.varve.proto.v1.Compatibility;
import io.varve.proto.v1.SchemaConfig;
import io.varve.proto.v1.SchemaMode;

/** Decides changes of the compatibility level and of the mode. */
public final class ConfigChange {
    private ConfigChange() {}

    public static Change<AlterSchemaConfigResponse> decide(RegistryState state, AlterSchemaConfigRequest request) {
        String subject = request.getSubject();
        SchemaConfig set = request.getSet();
        boolean changesLevel =
                request.getUnsetCompatibility() || set.getCompatibilityValue() != 0 || set.hasNormalize();
        boolean changesMode = request.getUnsetMode() || set.getModeValue() != 0;
        check(state, request);
        if (changesLevel && !changesMode) {
            state.requireWritable(subject);
        }
        SchemaConfig previous = state.ownConfig(subject);
        SchemaConfig.Builder kept = previous.toBuilder();
        if (request.getUnsetCompatibility()) {
            kept.clearCompatibility().clearNormalize();
        }
        if (request.getUnsetMode()) {
            kept.clearMode();
        }
        SchemaConfig next = kept.mergeFrom(set).build();

        var change = new Change.Builder(state);
        ObjectNode level = SchemaJson.write(next, "compatibilityLevel");
        ObjectNode mode = SchemaJson.writeMode(next);
        if (changesLevel) {
            store(change, new RecordKey(RecordKey.Type.CONFIG, subject, 0), level);
        }
        if (changesMode) {
            store(change, new RecordKey(RecordKey.Type.MODE, subject, 0), mode);
        }
        return change.build(
                AlterSchemaConfigResponse.newBuilder()
                        .setPrevious(previous)
                        .setEffective(state.effectiveConfig(subject, next))
                        .build(),
                state.configs().containsKey(subject) ? 0 : Version.heapBytes(subject),
                "set the config of " + RegistryState.scope(subject) + " to " + level.setAll(mode));
    }

    private static void store(Change.Builder change, RecordKey key, ObjectNode value) {
        if (value.isEmpty()) {
            change.remove(key);
        } else {
            change.put(key, value);
        }
    }

    private static void check(RegistryState state, AlterSchemaConfigRequest request) {
        String subject = request.getSubject();
        SchemaConfig set = request.getSet();
        if (!subject.isEmpty()) {
            Registration.requireValidName(subject);
        }
        if (set.getCompatibility() == Compatibility.UNRECOGNIZED || set.getMode() == SchemaMode.UNRECOGNIZED) {
            throw SchemaError.INVALID_MODE.exception(
                    "this node does not know the requested compatibility level or mode", "upgrade the node");
        }
        if (set.getMode() == SchemaMode.SCHEMA_MODE_IMPORT
                && state.effectiveConfig(subject).getMode() != SchemaMode.SCHEMA_MODE_IMPORT
                && !request.getForce()
                && state.versions()
                        .all()
                        .anyMatch(each -> !each.isDeleted()
                                && (subject.isEmpty() || each.subject().equals(subject)))) {
            throw SchemaError.NOT_PERMITTED.exception(
                    RegistryState.scope(subject) + " has versions, whose ids may collide with imported ones",
                    "delete them, or force the mode IMPORT");
        }
    }
}
