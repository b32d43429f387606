// SPDX-License-Identifier: Apache-2.0
/** For tests of programs that use Varve: {@link io.varve.testkit.VarveCluster} has real nodes, the mocks need none. */
@NullMarked
package io.varve.testkit;

import org.jspecify.annotations.NullMarked;
