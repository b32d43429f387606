// SPDX-License-Identifier: Apache-2.0
/** The public gRPC services. Each decodes a call, calls the broker, maps the error and encodes the response. */
@NullMarked
package io.varve.grpc;

import org.jspecify.annotations.NullMarked;
