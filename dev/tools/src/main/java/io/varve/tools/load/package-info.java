// SPDX-License-Identifier: Apache-2.0
/** The benchmarks' workloads, which run on one driver for each client library. */
@NullMarked
package io.varve.tools.load;

import org.jspecify.annotations.NullMarked;
