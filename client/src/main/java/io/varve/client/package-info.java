// SPDX-License-Identifier: Apache-2.0
/**
 * The Java client for producing records, consuming records and administering a cluster. Start with
 * {@link io.varve.client.VarveClient}.
 *
 * <p>The public API consists of this package and {@link io.varve.client.errors}. The {@code internal} packages may
 * change in any release. No method exposes gRPC, protobuf or Netty types. Only
 * {@link io.varve.client.OpenTelemetryTracing} and {@link io.varve.client.VarveClientMetrics} expose the optional
 * libraries that they adapt. Parameters and return values are non-null unless they are annotated {@code Nullable}.
 */
@NullMarked
package io.varve.client;

import org.jspecify.annotations.NullMarked;
