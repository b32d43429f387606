// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.MetadataDelta;
import io.varve.metadata.image.MetadataImage;
import java.util.Optional;

/**
 * The outcome of applying one command. <i>Immutable.</i>
 *
 * @param delta leads from the previous image to {@code image}
 * @param fatal why this voter must stop at once: the command is too new, or its image has diverged; {@code image} is then unchanged
 */
public record Applied(MetadataImage image, MetadataDelta delta, CommandResult result, Optional<String> fatal) {}
