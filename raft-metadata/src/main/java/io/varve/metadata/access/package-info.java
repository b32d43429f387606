// SPDX-License-Identifier: Apache-2.0
/** Users and ACLs as they are stored in the metadata, and the authorization decisions that follow from them. */
@NullMarked
package io.varve.metadata.access;

import org.jspecify.annotations.NullMarked;
