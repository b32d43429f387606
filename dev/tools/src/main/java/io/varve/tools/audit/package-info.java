// SPDX-License-Identifier: Apache-2.0
/** The auditor, and the applications and workers of the transaction and queue campaigns. */
@NullMarked
package io.varve.tools.audit;

import org.jspecify.annotations.NullMarked;
