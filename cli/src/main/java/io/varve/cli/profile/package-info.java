// SPDX-License-Identifier: Apache-2.0
/** Clusters by name: where each is, and who you are there. */
@NullMarked
package io.varve.cli.profile;

import org.jspecify.annotations.NullMarked;
