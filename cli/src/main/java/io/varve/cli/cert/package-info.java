// SPDX-License-Identifier: Apache-2.0
/**
 * The {@code varve cert} commands, which create a CA, and issue, inspect and revoke the certificates of nodes and
 * clients.
 */
@NullMarked
package io.varve.cli.cert;

import org.jspecify.annotations.NullMarked;
