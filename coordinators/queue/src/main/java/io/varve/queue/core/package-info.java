// SPDX-License-Identifier: Apache-2.0
/** The pure core that delivers the records of one partition to the workers of one queue (Q2 to Q19). */
@NullMarked
package io.varve.queue.core;

import org.jspecify.annotations.NullMarked;
