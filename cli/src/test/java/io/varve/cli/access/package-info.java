// SPDX-License-Identifier: Apache-2.0
/** Tests of the commands for users, ACLs and quotas. */
@NullMarked
package io.varve.cli.access;

import org.jspecify.annotations.NullMarked;
