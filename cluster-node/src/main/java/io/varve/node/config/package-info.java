// SPDX-License-Identifier: Apache-2.0
/**
 * The node's configuration. It is read once from YAML and the environment, validated as a whole, and split into one
 * immutable record per component. This package also describes the settings for help and reference pages. It depends on no
 * other package of the node.
 */
@NullMarked
package io.varve.node.config;

import org.jspecify.annotations.NullMarked;
