// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.tiering;

import io.varve.tiering.store.StoreSettings;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The {@code remote.*} settings. <i>Immutable.</i>
 *
 * @param store null without {@code remote.url}
 */
public record RemoteConfig(@Nullable StoreSettings store, Duration uploadInterval, Duration deleteDelay) {}
