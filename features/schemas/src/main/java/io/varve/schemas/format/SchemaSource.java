// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.format;

import java.util.Map;

/**
 * A schema with everything that it may refer to (R9).
 *
 * @param dependencies the stored text of all transitive references by their names; each comes after those that it refers to
 * @param isNew whether a client submits it. A stored schema, which another registry may have accepted, is checked no more than its use requires.
 */
public record SchemaSource(String text, Map<String, String> dependencies, boolean isNew) {}
