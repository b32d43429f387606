// SPDX-License-Identifier: Apache-2.0
/** {@code varve profile}: named cluster addresses and credentials, stored in the user's configuration directory. */
@NullMarked
package io.varve.cli.profile;

import org.jspecify.annotations.NullMarked;
