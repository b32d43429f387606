// SPDX-License-Identifier: Apache-2.0
/** How the broker reports failures to listeners. */
@NullMarked
package io.varve.broker.error;

import org.jspecify.annotations.NullMarked;
