// SPDX-License-Identifier: Apache-2.0
/** The handlers of the requests to a transaction coordinator, and of an operator's requests about transactions. */
@NullMarked
package io.varve.kafka.transactions;

import org.jspecify.annotations.NullMarked;
