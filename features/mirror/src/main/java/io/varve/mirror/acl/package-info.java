// SPDX-License-Identifier: Apache-2.0
/** Copies a source's ACLs on request (X19). */
@NullMarked
package io.varve.mirror.acl;

import org.jspecify.annotations.NullMarked;
