// SPDX-License-Identifier: Apache-2.0
/** Replaces one class of Apache Ratis (ADR 30). This module must precede {@code ratis-common} on the class path, as it does in Maven's order. */
@NullMarked
package org.apache.ratis.util;

import org.jspecify.annotations.NullMarked;
