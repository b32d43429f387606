// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.avro;

import io.varve.schemas.format.FormatException;
import org.apache.avro.NameValidator;
import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;

/** Checks names, which older registries did not check, so that only a new schema must pass. */
final class NewTypeCheck {
    private NewTypeCheck() {}

    static void check(Schema type) {
        // Avro accepted any namespace before 1.12, and connectors derive theirs from topic names with hyphens.
        checkName(type.getName(), type);
        if (type.getType() == Schema.Type.ENUM) {
            type.getEnumSymbols().forEach(symbol -> checkName(symbol, type));
        } else if (type.getType() == Schema.Type.RECORD) {
            type.getFields().forEach(field -> checkName(field.name(), type));
        }
    }

    private static void checkName(@Nullable String name, Schema type) {
        if (!NameValidator.UTF_VALIDATOR.validate(name).isOK()) {
            throw new FormatException("the name '" + Walk.shortened(String.valueOf(name)) + "' in " + Walk.name(type)
                    + " is invalid; use letters, digits and underscores, and do not begin with a digit");
        }
    }
}
