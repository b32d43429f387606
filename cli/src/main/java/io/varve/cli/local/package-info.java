// SPDX-License-Identifier: Apache-2.0
/**
 * {@code varve local}: a cluster of real node processes on this machine, for development and testing. Nodes are started
 * through the launcher script and keep running after the command exits. Their ports and process ids are recorded in the
 * cluster's directory.
 */
@NullMarked
package io.varve.cli.local;

import org.jspecify.annotations.NullMarked;
