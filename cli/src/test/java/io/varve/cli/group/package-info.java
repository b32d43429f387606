// SPDX-License-Identifier: Apache-2.0
/** Tests of the commands for consumer groups. */
@NullMarked
package io.varve.cli.group;

import org.jspecify.annotations.NullMarked;
