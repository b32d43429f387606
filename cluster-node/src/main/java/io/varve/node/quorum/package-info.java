// SPDX-License-Identifier: Apache-2.0
/** Membership of the metadata quorum: the checks before a voter starts, the known voter set, and changes to it, over gRPC. */
@NullMarked
package io.varve.node.quorum;

import org.jspecify.annotations.NullMarked;
