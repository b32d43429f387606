// SPDX-License-Identifier: Apache-2.0
/** Tests of the decisions that the Helm chart relies on. */
@NullMarked
package io.varve.cli.kubernetes;

import org.jspecify.annotations.NullMarked;
