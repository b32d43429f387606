/**
 * Implements the admin interfaces by translating calls to RPCs and responses to the public value types. It may depend
 * on any {@code internal} package.
 */
@NullMarked
package io.varve.client.internal.admin;

import org.jspecify.annotations.NullMarked;
