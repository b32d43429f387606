// SPDX-License-Identifier: Apache-2.0
/** The {@code varve user}, {@code varve acl} and {@code varve quota} commands, which manage users, ACLs and quotas. */
@NullMarked
package io.varve.cli.access;

import org.jspecify.annotations.NullMarked;
