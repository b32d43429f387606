// SPDX-License-Identifier: Apache-2.0
/** What a caller sees of links: their filtered descriptions, their health, and the notices in the diagnostics. */
@NullMarked
package io.varve.mirror.status;

import org.jspecify.annotations.NullMarked;
