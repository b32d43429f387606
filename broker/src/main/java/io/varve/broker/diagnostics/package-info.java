// SPDX-License-Identifier: Apache-2.0
/**
 * The cluster health check behind {@code varve cluster health}, and the explanations behind {@code varve why}. {@link
 * io.varve.broker.diagnostics.Diagnostics} is the entry point.
 */
@NullMarked
package io.varve.broker.diagnostics;

import org.jspecify.annotations.NullMarked;
