// SPDX-License-Identifier: Apache-2.0
/** The applications that dev/campaigns/drill-run moves between clusters. */
@NullMarked
package io.varve.tools.drill;

import org.jspecify.annotations.NullMarked;
