// SPDX-License-Identifier: Apache-2.0
/** The contract between the node and its features. Each subpackage has one feature's wiring, settings, metrics and gRPC bindings. */
@NullMarked
package io.varve.node.feature;

import org.jspecify.annotations.NullMarked;
