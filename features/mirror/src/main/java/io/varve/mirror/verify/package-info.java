// SPDX-License-Identifier: Apache-2.0
/** Compares a link's mirror topics with their source: configs, group offsets and committed records. */
@NullMarked
package io.varve.mirror.verify;

import org.jspecify.annotations.NullMarked;
