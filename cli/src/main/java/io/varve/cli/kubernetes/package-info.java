// SPDX-License-Identifier: Apache-2.0
/** {@code varve kubernetes}: the commands that the Helm chart runs so that an upgrade keeps the cluster available. */
@NullMarked
package io.varve.cli.kubernetes;

import org.jspecify.annotations.NullMarked;
