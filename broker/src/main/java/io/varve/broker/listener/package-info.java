// SPDX-License-Identifier: Apache-2.0
/** What every listener implements and reports, whatever its protocol. */
@NullMarked
package io.varve.broker.listener;

import org.jspecify.annotations.NullMarked;
