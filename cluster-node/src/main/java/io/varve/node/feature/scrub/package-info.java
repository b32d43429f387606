// SPDX-License-Identifier: Apache-2.0
/** Scrubs on request, and the reports of damage. */
@NullMarked
package io.varve.node.feature.scrub;

import org.jspecify.annotations.NullMarked;
