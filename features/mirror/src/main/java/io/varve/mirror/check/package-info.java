// SPDX-License-Identifier: Apache-2.0
/** The server side of {@code varve mirror check}, which finds what would prevent or slow down a link before the link exists. */
@NullMarked
package io.varve.mirror.check;

import org.jspecify.annotations.NullMarked;
