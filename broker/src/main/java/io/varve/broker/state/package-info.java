// SPDX-License-Identifier: Apache-2.0
/** Exports and imports the state that records depend on, once for backups and links. */
@NullMarked
package io.varve.broker.state;

import org.jspecify.annotations.NullMarked;
