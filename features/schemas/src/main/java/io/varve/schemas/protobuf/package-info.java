// SPDX-License-Identifier: Apache-2.0
/** Protobuf schemas. Text is parsed into descriptors and printed from them, so a file and its compiled descriptor give the same stored text. */
@NullMarked
package io.varve.schemas.protobuf;

import org.jspecify.annotations.NullMarked;
