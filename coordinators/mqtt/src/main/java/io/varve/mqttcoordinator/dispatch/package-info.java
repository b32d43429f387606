// SPDX-License-Identifier: Apache-2.0
/** The pure core that appends and matches messages where a data partition is led. */
@NullMarked
package io.varve.mqttcoordinator.dispatch;

import org.jspecify.annotations.NullMarked;
