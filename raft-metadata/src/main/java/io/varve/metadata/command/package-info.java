// SPDX-License-Identifier: Apache-2.0
/**
 * The commands that change the metadata, and their payload codecs. This package depends only on the image and the
 * generated messages.
 */
@NullMarked
package io.varve.metadata.command;

import org.jspecify.annotations.NullMarked;
