// SPDX-License-Identifier: Apache-2.0
/**
 * Utilities that accompany the generated protocol classes: the mapping of error reasons, the binary and text forms of ids,
 * and the parsers for sizes, durations, paths and principals that the CLI and the node share. This package depends only on
 * the generated classes, protobuf and gRPC, so every module that uses the protocol may use it.
 */
@NullMarked
package io.varve.proto;

import org.jspecify.annotations.NullMarked;
