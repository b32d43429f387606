// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.varve.cli.queue;

import org.jspecify.annotations.NullMarked;
