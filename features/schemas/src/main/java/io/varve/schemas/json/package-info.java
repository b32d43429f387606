// SPDX-License-Identifier: Apache-2.0
/** JSON Schema, drafts 4 to 2020-12. A node checks and compares schemas, but never evaluates one against a value (R10). */
@NullMarked
package io.varve.schemas.json;

import org.jspecify.annotations.NullMarked;
