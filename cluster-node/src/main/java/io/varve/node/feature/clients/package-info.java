// SPDX-License-Identifier: Apache-2.0
/** Serves the list of clients. */
@NullMarked
package io.varve.node.feature.clients;

import org.jspecify.annotations.NullMarked;
