// SPDX-License-Identifier: Apache-2.0
/** The {@code varve topic} commands, which create, list, describe, alter, trim and delete topics. */
@NullMarked
package io.varve.cli.topic;

import org.jspecify.annotations.NullMarked;
