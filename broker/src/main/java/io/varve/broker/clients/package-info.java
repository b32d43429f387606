// SPDX-License-Identifier: Apache-2.0
/** Who is connected to a node, what each client writes and reads, and who has used a producer id. */
@NullMarked
package io.varve.broker.clients;

import org.jspecify.annotations.NullMarked;
