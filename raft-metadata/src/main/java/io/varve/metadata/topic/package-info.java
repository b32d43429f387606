// SPDX-License-Identifier: Apache-2.0
/**
 * The definitions and the validation of topic names and topic configs. This code is pure. Its error messages can be
 * stored in the metadata image, so they must not change; see {@link io.varve.metadata.machine}.
 */
@NullMarked
package io.varve.metadata.topic;

import org.jspecify.annotations.NullMarked;
