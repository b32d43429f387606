// SPDX-License-Identifier: Apache-2.0
/** The pure state machine of transactional ids (T1 to T9), and its stored form. */
@NullMarked
package io.varve.transaction.machine;

import org.jspecify.annotations.NullMarked;
