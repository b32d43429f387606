// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.avro;

import com.fasterxml.jackson.databind.JsonNode;
import io.varve.schemas.format.FormatException;
import org.apache.avro.NameValidator;
import org.apache.avro.Schema;
import org.apache.avro.util.internal.Accessor;
import org.jspecify.annotations.Nullable;

/** Checks names and defaults, which older registries did not check, so that only a new schema must pass. */
final class NewTypeCheck {
    private final Walk walk = Walk.ofValue();

    void check(Schema type) {
        // Avro accepted any namespace before 1.12, and connectors derive theirs from topic names with hyphens.
        checkName(type.getName(), type);
        if (type.getType() == Schema.Type.ENUM) {
            type.getEnumSymbols().forEach(symbol -> checkName(symbol, type));
        } else if (type.getType() == Schema.Type.RECORD) {
            for (Schema.Field field : type.getFields()) {
                checkName(field.name(), type);
                JsonNode value = Accessor.defaultValue(field);
                if (value != null && !isDefault(field.schema(), value)) {
                    throw new FormatException("field '" + Walk.shortened(field.name()) + "' of " + Walk.name(type)
                            + " has the type " + Walk.name(field.schema()) + ", so its default cannot be "
                            + Walk.shortened(value.toString()));
                }
            }
        }
    }

    private static void checkName(@Nullable String name, Schema type) {
        if (!NameValidator.UTF_VALIDATOR.validate(name).isOK()) {
            throw new FormatException("the name '" + Walk.shortened(String.valueOf(name)) + "' in " + Walk.name(type)
                    + " is invalid; use letters, digits and underscores, and do not begin with a digit");
        }
    }

    private boolean isDefault(Schema type, JsonNode value) {
        walk.spend(type.getType() == Schema.Type.RECORD ? 1L + type.getFields().size() : 1);
        return switch (type.getType()) {
            case UNION -> type.getTypes().stream().anyMatch(branch -> isDefault(branch, value));
            case ARRAY ->
                value.isArray() && value.valueStream().allMatch(item -> isPart("[]", type.getElementType(), item));
            case MAP ->
                value.isObject() && value.valueStream().allMatch(item -> isPart("[]", type.getValueType(), item));
            case RECORD ->
                value.isObject()
                        && type.getFields().stream()
                                .allMatch(field -> value.has(field.name())
                                        ? isPart(field.name(), field.schema(), value.get(field.name()))
                                        : field.hasDefaultValue());
            default -> type.isValidDefault(value);
        };
    }

    private boolean isPart(String name, Schema type, JsonNode value) {
        walk.enter(name);
        boolean isValid = isDefault(type, value);
        walk.leave();
        return isValid;
    }
}
