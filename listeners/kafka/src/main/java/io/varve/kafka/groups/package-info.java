// SPDX-License-Identifier: Apache-2.0
/** Requests of members of groups, for their positions, and about groups. */
@NullMarked
package io.varve.kafka.groups;

import org.jspecify.annotations.NullMarked;
