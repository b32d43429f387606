// SPDX-License-Identifier: Apache-2.0
/** The gRPC service for SCRAM authentication. */
@NullMarked
package io.varve.grpc.security;

import org.jspecify.annotations.NullMarked;
