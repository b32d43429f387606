// SPDX-License-Identifier: Apache-2.0
/** The cluster's health, and the explanations behind {@code varve why}. */
@NullMarked
package io.varve.broker.diagnostics;

import org.jspecify.annotations.NullMarked;
