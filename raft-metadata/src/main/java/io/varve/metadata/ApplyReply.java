// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata;

import io.varve.metadata.image.CommandResult;

/** The result of a command and its position in the metadata log. <i>Immutable.</i> */
public record ApplyReply(long index, long term, CommandResult result) {}
